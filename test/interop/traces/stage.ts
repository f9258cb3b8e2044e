import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin } from "../../../src/admin/admin.ts";
import { commitOffsets } from "../../../src/admin/groups/groups.ts";
import { formatProperties } from "../../../src/core/config/properties.ts";
import { frameworkProgram } from "../../support/java.ts";
import { type Client, Host, type Instance, type Plan } from "./hosts.ts";

/** What all situations of a recording share. */
export interface Recording {
  readonly bootstrapServers: string;
  readonly directory: string;
  readonly hosts: Readonly<Record<Client, Host>>;
  /** Time at which the traffic began, in ms since 1970. */
  readonly beganMs: number;
  /** Functions that end the processes which situations have started. */
  readonly cleanups: (() => void)[];
}

/** The means with which a situation runs its application. Its topic has the situation's name. */
export class Stage {
  private readonly recording: Recording;
  private readonly name: string;
  private readonly client: Client;
  private readonly plan: Plan;

  constructor(recording: Recording, name: string, client: Client, plan: Plan = {}) {
    this.recording = recording;
    this.name = name;
    this.client = client;
    const defaults = { "bootstrap.servers": recording.bootstrapServers, "auto.offset.reset": "earliest" };
    const state: Plan["config"] = plan.commit === "streams" ? { "state.dir": recording.directory } : {};
    this.plan = { ...plan, config: { ...defaults, ...state, "group.id": groupOf(name), ...plan.config } };
  }

  /** Waits until this second of the recording. */
  at(second: number): Promise<void> {
    return sleep(Math.max(0, this.recording.beganMs + 1000 * second - Date.now()));
  }

  start(): Instance {
    return this.recording.hosts[this.client].run(this.name, this.plan);
  }

  /** Starts a consumer in a process of its own, which its `stop` kills. */
  async startAlone(): Promise<Instance> {
    const host = await Host.start(this.client);
    this.recording.cleanups.push(() => host.kill());
    const { ended } = host.run(this.name, this.plan);
    const stop = (): Promise<void> => {
      host.kill();
      return ended;
    };
    return { ended, stop };
  }

  /** Starts a Kafka Connect worker that copies the topic to a file. Its task fails at a value that is not JSON. */
  async startConnector(): Promise<void> {
    const { bootstrapServers, directory, cleanups } = this.recording;
    const converter = "org.apache.kafka.connect.storage.StringConverter";
    const worker = {
      ...{ "bootstrap.servers": bootstrapServers, listeners: "http://127.0.0.1:0", "plugin.discovery": "service_load" },
      ...{ "key.converter": converter, "value.converter": "org.apache.kafka.connect.json.JsonConverter" },
      "value.converter.schemas.enable": "false",
      "offset.storage.file.filename": join(directory, `${this.name}.offsets`),
    };
    const file = join(directory, `${this.name}.txt`);
    const sink = { name: this.name, "connector.class": "FileStreamSink", topics: this.name, file };
    const paths = [worker, sink].map((properties, at) => {
      const path = join(directory, `${this.name}-${at}.properties`);
      writeFileSync(path, formatProperties(properties));
      return path;
    });
    const program = await frameworkProgram("Attached", ["org.apache.kafka.connect.cli.ConnectStandalone", ...paths]);
    cleanups.push(() => program.stop());
  }

  /** Sets the group's offset in partition 0, as `holdfast group reset` does. */
  async reset(offset: number): Promise<void> {
    const admin = await Admin.connect(this.recording.bootstrapServers);
    await commitOffsets(admin, groupOf(this.name), [{ topic: this.name, partition: 0, before: null, after: offset }]);
    admin.close();
  }
}

/** Every group has the name that Kafka Connect would give it. */
export function groupOf(situation: string): string {
  return `connect-${situation}`;
}
