import type { ChaosProgress, ScenarioName } from "./report.ts";

/** A framework for which there is advice in its own terms. */
export type ChaosFramework = "spring-kafka" | "faststream" | "nestjs" | "quix-streams" | "watermill" | "kafka-go";

export const FRAMEWORK_TITLES: Readonly<Record<ChaosFramework, string>> = {
  "spring-kafka": "Spring Kafka",
  faststream: "FastStream",
  nestjs: "NestJS",
  "quix-streams": "Quix Streams",
  watermill: "Watermill",
  "kafka-go": "kafka-go",
};

/**
 * Options of `Holdfast.chaos`. One of `output`, `outputFile`, `outputHttp` and `check` is required. With a topic as
 * `output` and also `check`, each record must be in both or in neither.
 */
export interface ChaosOptions {
  /** The program and its arguments. It finds the cluster in the environment variable `KAFKA_BROKERS`. */
  readonly command: readonly string[];
  /** Topics that the program reads. Without this option or `inputHttp`, it gets its records on standard input. */
  readonly input?: string | readonly string[];
  /**
   * Endpoint of the program that gets a request for each record, such as `http://localhost:8080/orders` or
   * `PUT /orders/{{id}}`. With only a path, the program must listen on the port in `PORT`.
   */
  readonly inputHttp?: string;
  /** Headers of those requests, such as `Authorization: Bearer test`. */
  readonly header?: string | readonly string[];
  /** Topic that the program writes, or a function that returns everything that it has stored. */
  readonly output?: string | (() => readonly string[] | Promise<readonly string[]>);
  /** File to which the program appends a line for each record. */
  readonly outputFile?: string;
  /** Port of an HTTP endpoint that the program calls, or true for any. Its address is in `HOLDFAST_OUTPUT_URL`. */
  readonly outputHttp?: number | true;
  /** Shell command that prints a line for each record that the program has stored. */
  readonly check?: string;
  /** Whether the output is a state, such as totals, which must equal that of a run without faults. */
  readonly aggregate?: boolean;
  /**
   * Databases or services on this machine to break, each as `VARIABLE=ADDRESS`, `VARIABLE` or `PORT=ADDRESS`. The
   * program gets the address of a proxy in the variable, or finds the proxy on the port.
   */
  readonly dependency?: string | readonly string[];
  /** Time for which a dependency or the brokers fail, in ms. Default: 10,000 and 20,000. */
  readonly outageMs?: number;
  /** Shell command that runs before the program first starts, for example to create empty tables. */
  readonly setup?: string;
  /** Topic for the records that the program gives up on, which then do not count as lost. */
  readonly deadLetter?: string;
  /**
   * Template of the values, with `{{id}}`, `{{marker}}` and `{{key}}`. Several take turns. With several inputs, the
   * prefix `TOPIC=` limits a template to one, and so it does in the next three options. Default: `{"id":{{id}}}`.
   */
  readonly record?: string | readonly string[];
  /** Template of the keys. Default: `key-{{key}}`. */
  readonly key?: string | readonly string[];
  /** Schema with which to encode the values: an .avsc, .proto or .json file, or a subject of the seed file. */
  readonly schema?: string | readonly string[];
  /** Like `schema`, for the keys. */
  readonly keySchema?: string | readonly string[];
  /** Seed file with the other topics and schemas that the program needs. */
  readonly seedFile?: string;
  /**
   * Whether duplicates are failures. Default: "exactly-once" if the program writes in transactions, aggregates, or
   * stores its output in a dependency.
   */
  readonly expect?: "at-least-once" | "exactly-once";
  /** Whether the input is written in transactions in production, so that reading aborted records is a failure. */
  readonly transactionalInput?: boolean;
  /** Framework in whose terms to give advice. Default: the one that the program's requests or logs reveal. */
  readonly framework?: ChaosFramework;
  /** Scenarios to run after the baseline. Default: all that apply. */
  readonly only?: readonly ScenarioName[];
  readonly skip?: readonly ScenarioName[];
  /** Time without progress after which the program counts as stalled, in ms. Default: 30,000. */
  readonly patienceMs?: number;
  /** First of three ports for the brokers, for a program with a fixed address. Default: any free ports. */
  readonly port?: number;
  /** Port of the schema registry. Default: any free port. */
  readonly registryPort?: number;
  /** Working directory of the program, `check` and `setup`. */
  readonly cwd?: string;
  /** Additional environment variables of the program, `check` and `setup`. */
  readonly env?: Readonly<Record<string, string>>;
  /** Ends the run and the program, and rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: ChaosProgress) => void;
  /** Receives each line that the program prints. */
  readonly onProgramOutput?: (line: string) => void;
}

/** Returns an option's name as the user types it. */
export type OptionNamer = (option: keyof ChaosOptions) => string;
