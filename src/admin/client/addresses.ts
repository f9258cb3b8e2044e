import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Address } from "./broker-link.ts";

/**
 * Parses `HOST:PORT[,HOST:PORT…]` like Kafka's tools, with IPv6 hosts in brackets. Throws a usage
 * `Failure` that names `source`, the option or variable that the addresses came from.
 */
export function parseBootstrapServers(text: string, source = ""): Address[] {
  const given = source === "" ? "" : `${source} ${text}: `;
  const addresses: Address[] = [];
  for (const word of text.split(",").map((each) => each.trim())) {
    if (word === "") continue;
    const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s[\]]+)):(\d{1,5})$/.exec(word);
    const port = Number(match?.[3]);
    if (match === null || port < 1 || port > 65_535) {
      throw new Failure(
        `${given}invalid broker address "${word}".`,
        "Use a comma-separated list of HOST:PORT, such as localhost:9092,localhost:9093.",
        ExitCode.usage,
      );
    }
    addresses.push({ host: match[1] ?? match[2], port });
  }
  if (addresses.length > 0) return addresses;
  const sentence = given === "" ? "No broker address was given." : `${given}the broker address is missing.`;
  throw new Failure(sentence, "Use HOST:PORT, such as localhost:9092.", ExitCode.usage);
}
