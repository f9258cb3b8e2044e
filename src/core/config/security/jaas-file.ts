import type { ConfigFiles } from "../config-files.ts";
import { formatJaas, type JaasEntry, type JaasModule, parseJaasFile } from "./jaas.ts";

const PROPERTY = "java.security.auth.login.config";
/** Variables with the JVM's options. The last definition of a system property applies. */
export const JVM_VARIABLES: readonly string[] = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "KAFKA_HEAP_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_GC_LOG_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_LOG4J_OPTS",
  "KAFKA_OPTS",
  "EXTRA_ARGS",
  "_JAVA_OPTIONS",
];
const SYSTEM_PROPERTY = /(?:^|\s)["']?-D([^=\s]+)==?(?:"([^"]*)"|'([^']*)'|([^\s"']*))/g;

/** The JAAS file that the JVM's options name. */
export class JaasFile {
  /** Says where the file comes from, for error messages. */
  readonly origin: string;
  private readonly sections: ReadonlyMap<string, readonly JaasEntry[]>;

  private constructor(origin: string, sections: ReadonlyMap<string, readonly JaasEntry[]>) {
    this.origin = origin;
    this.sections = sections;
  }

  /** Returns the path that the JVM's options name, if any. */
  static pathIn(environment: ConfigFiles["environment"]): string | undefined {
    return systemProperties(environment)
      .get(PROPERTY)
      ?.value.replace(/^file:(\/\/)?/, "");
  }

  /** Returns the file, null if no variable names one, or an error message. */
  static load(files: ConfigFiles): JaasFile | string | null {
    const path = JaasFile.pathIn(files.environment);
    if (path === undefined) return null;
    const properties = systemProperties(files.environment);
    const origin = `the JAAS file ${path} in ${properties.get(PROPERTY)?.variable}`;
    const file = files.read(path);
    const sections = "text" in file ? parseJaasFile(file.text, (name) => properties.get(name)?.value) : file.problem;
    return typeof sections === "string" ? `${origin}: ${sections}` : new JaasFile(origin, sections);
  }

  /** Returns the first of these sections that exists as a `sasl.jaas.config` line; null if it lacks the module. */
  lineOf(sectionNames: readonly string[], module: JaasModule): string | null {
    const section = sectionNames.map((name) => this.sections.get(name)).find((each) => each !== undefined) ?? [];
    const entries = section.filter((entry) => entry.module === module).toReversed();
    if (entries.length === 0) return null;
    return formatJaas({ module, options: new Map(entries.flatMap(({ options }) => [...options])) });
  }
}

function systemProperties(environment: ConfigFiles["environment"]): Map<string, { value: string; variable: string }> {
  const properties = new Map<string, { value: string; variable: string }>();
  for (const variable of JVM_VARIABLES) {
    for (const [, name, double, single, bare] of (environment[variable] ?? "").matchAll(SYSTEM_PROPERTY))
      properties.set(name, { value: double ?? single ?? bare, variable });
  }
  return properties;
}
