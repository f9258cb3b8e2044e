import type { SavedLog } from "../../admin/backup/manifest.ts";
import { keyOf, type Manifest, sha256Of } from "../../admin/backup/manifest.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import { recordPorts } from "../../admin/client/record-ports.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { Backup, type LogFeed } from "../backup.ts";
import { Damage, decodeImage } from "../repository.ts";
import { manifestName } from "../store.ts";
import { partName, positionIn, type Round, type RoundLog, roundName, type Stored } from "./round.ts";
import type { RoundStore } from "./round-store.ts";

/** What a round refers to. */
export interface Foundation {
  readonly round: Stored<Round>;
  readonly base: Manifest;
  readonly image: MetadataImage;
  /** The encoded metadata. */
  readonly base64: string;
}

/** Reads a round's base and metadata, unless they are those of `known`. Throws a `Damage`. */
export async function foundationOf(rounds: RoundStore, round: Stored<Round>, known?: Foundation): Promise<Foundation> {
  const { chain, metadata } = round;
  const base =
    known?.base.restoredClusterId === chain.baseToken ? known.base : await rounds.repository.manifest(chain.base);
  if (base?.restoredClusterId !== chain.baseToken)
    throw new Damage(manifestName(chain.base), base === null ? "damaged or missing" : "foreign");
  if (known?.round.metadata.sha256 === metadata.sha256) return { ...known, round, base };
  const source = positionIn(chain, metadata.round);
  const base64 = metadata.base64 ?? (await rounds.read(source)).metadata.base64 ?? "";
  const bytes = Buffer.from(base64, "base64");
  if (sha256Of(bytes) !== metadata.sha256) throw new Damage(roundName(source), "foreign");
  return { round, base, base64, image: decodeImage(bytes, base) };
}

/** The cluster at one round: a base, and the rounds after it. */
export class Moment extends Backup {
  readonly foundation: Foundation;
  private readonly rounds: RoundStore;
  private readonly entries: ReadonlyMap<string, RoundLog>;

  private constructor(rounds: RoundStore, foundation: Foundation, ports: RecordPorts, topics: readonly string[]) {
    super(rounds.repository, manifestOf(foundation), foundation.image, ports, topics);
    this.foundation = foundation;
    this.rounds = rounds;
    this.entries = new Map(foundation.round.logs.map((log) => [keyOf(log), log]));
  }

  static async of(rounds: RoundStore, foundation: Foundation, topics: readonly string[] = []): Promise<Moment> {
    return new Moment(rounds, foundation, await recordPorts(), topics);
  }

  override get round(): number {
    return this.foundation.round.number;
  }

  override copyOf(log: SavedLog): string {
    return this.entryOf(log).copy;
  }

  /** Reading each log by itself would read all rounds for each. */
  override async verify(): Promise<string[]> {
    await this.readMany(this.manifest.logs.map((log) => ({ log, from: 0, afterRound: 0, append: () => undefined })));
    return [];
  }

  protected override async readRounds(feeds: readonly LogFeed[]): Promise<void> {
    const { rounds } = this;
    const own = this.foundation.round;
    const wanted = new Map<string, { feed: LogFeed; since: number }>();
    let first = own.number + 1;
    for (const feed of feeds.filter(({ isDone }) => !isDone)) {
      const { log, afterRound } = feed.target;
      const since = Math.max(this.entryOf(log).since, afterRound + 1);
      wanted.set(keyOf(log), { feed, since });
      first = Math.min(first, since);
    }
    const read = async (number: number): Promise<Stored<Round>> =>
      number === own.number ? own : rounds.read(positionIn(own.chain, number));
    for (let round = first > own.number ? null : await read(first); round !== null;) {
      const { number, logs, parts, pieces, body, hash }: Stored<Round> = round;
      // Only its successor shows that a round belongs to this backup.
      const next: Stored<Round> | null = number < own.number ? await read(number + 1) : null;
      if (next !== null && next.previous !== hash) throw new Damage(roundName(round), "foreign");
      const takers = logs.map((log) => wanted.get(keyOf(log)));
      const needed = pieces.filter(([log]) => (takers[log]?.since ?? Number.POSITIVE_INFINITY) <= number);
      for (const [index, inPart] of [...Map.groupBy(needed, ([, part]) => part)].sort(([a], [b]) => a - b)) {
        const part = parts.at(index);
        const bytes =
          part === undefined ? body : await rounds.repository.read(part, "", { name: partName(round, part) });
        for (const [log, , position, size] of inPart)
          await takers[log]?.feed.take(bytes.subarray(position, position + size));
        this.onProgress?.(bytes.length, round.takenAt);
      }
      round = next;
    }
  }

  private entryOf(log: SavedLog): RoundLog {
    return this.entries.get(keyOf(log)) as RoundLog;
  }
}

/** Describes the restore point of a round as a backup. */
export function manifestOf({ round, base: { flaw: _flaw, ...base } }: Pick<Foundation, "round" | "base">): Manifest {
  const saved = new Map(base.logs.map((log) => [keyOf(log), log.chunks]));
  const logs = round.logs.map(({ topic, topicId, partition, start, end, chunks: count }) => {
    const chunks = saved.get(keyOf({ topicId, partition })) ?? [];
    return { topic, topicId, partition, start, end, chunks: count === chunks.length ? chunks : chunks.slice(0, count) };
  });
  const { takenAt, restoredClusterId, lacksUsers, highestProducerId, flaw } = round;
  return { ...base, takenAt, restoredClusterId, lacksUsers, highestProducerId, logs, ...(flaw !== null && { flaw }) };
}
