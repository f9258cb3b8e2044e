import type { ChaosFramework } from "../options.ts";

/** Patterns for a framework's default client id, or for the names in its logs. */
const SIGNATURES: readonly (readonly [RegExp, ChaosFramework])[] = [
  [
    /org\.springframework\.kafka|\bo\.s\.k(afka)?\.|KafkaListenerEndpointContainer|:: Spring Boot ::|ntainer#\d/,
    "spring-kafka",
  ],
  [/^faststream-\d|FastStream app start/, "faststream"],
  [/^nestjs-consumer|\[Nest\] \d/, "nestjs"],
  [/\[quixstreams\]|\/quixstreams\//, "quix-streams"],
  [/^watermill$|\[watermill\]/, "watermill"],
  [/segmentio\/kafka-go/, "kafka-go"],
];

/** Returns the framework that a client id or a line of the program's output reveals, or null. */
export function frameworkIn(text: string): ChaosFramework | null {
  return SIGNATURES.find(([pattern]) => pattern.test(text))?.[1] ?? null;
}
