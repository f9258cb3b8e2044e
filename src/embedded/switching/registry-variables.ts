// The variables of a schema registry's container.
import { ExitCode, Failure } from "../../runtime/failure.ts";

const COMPATIBILITY = /^SCHEMA_REGISTRY_(SCHEMA_|AVRO_)COMPATIBILITY_LEVEL$/;
/** Variables for the container's addresses, its way to the brokers, its JVM and its log. */
const SURROUNDINGS = /^SCHEMA_REGISTRY_(HOST_NAME|LISTENERS|PORT|DEBUG|(KAFKASTORE|LOG4J|JMX|CUB)_.*|.*OPTS)$/;

/** Configures the registry at `url`. Returns a sentence about the variables that have no effect, or null. */
export async function applyRegistryVariables(
  url: string,
  variables: Readonly<Record<string, string>>,
): Promise<string | null> {
  const ignored: string[] = [];
  for (const [name, value] of Object.entries(variables)) {
    if (COMPATIBILITY.test(name) && url.startsWith("http:")) await setCompatibility(url, name, value);
    else if (/^(SCHEMA_REGISTRY|KARAPACE)_/.test(name) && (!SURROUNDINGS.test(name) || value.startsWith("https:")))
      ignored.push(name);
  }
  return ignored.length === 0 ? null : `These settings of the registry have no effect: ${ignored.join(", ")}.`;
}

async function setCompatibility(url: string, name: string, level: string): Promise<void> {
  const response = await fetch(`${url}/config`, {
    method: "PUT",
    headers: { "Content-Type": "application/json", Connection: "close" },
    body: JSON.stringify({ compatibility: level.toUpperCase() }),
  });
  const { message } = (await response.json()) as { message?: string };
  if (!response.ok) throw new Failure(`${name}=${level}: ${message}`, "", ExitCode.usage);
}
