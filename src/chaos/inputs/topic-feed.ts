import type { Input } from "../ledger.ts";
import type { Traffic } from "../traffic/traffic.ts";
import type { Stage } from "../trial/stage.ts";
import type { Feed, Position } from "./feed.ts";
import type { NewInput } from "./record-maker.ts";

/** Writes records to the input topics. The program declares them handled by committing or acknowledging them. */
export class TopicFeed implements Feed {
  private readonly stage: Stage;
  private readonly traffic: Traffic;

  constructor(stage: Stage, traffic: Traffic) {
    this.stage = stage;
    this.traffic = traffic;
  }

  get isReady(): boolean {
    return this.traffic.isReading;
  }

  async send(records: readonly NewInput[], transaction?: "abort"): Promise<Position[]> {
    const positions: Position[] = [];
    for (const topic of new Set(records.map((record) => record.topic))) {
      const own = records.filter((record) => record.topic === topic);
      const batch = own.map(({ partition, key, value }) => ({ partition, key, value }));
      const produced = await this.stage.client.produce(topic, batch, {
        ...this.stage.encodings.get(topic),
        transaction,
      });
      for (const [at, record] of own.entries())
        positions[records.indexOf(record)] = { topic, key: record.key, ...produced[at] };
    }
    return positions;
  }

  isPromised(input: Input): boolean {
    return this.traffic.isCommitted(input);
  }
}
