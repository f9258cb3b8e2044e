import type { ClusterImage, TopicImage, TopicsImage } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { encodeInto } from "../../protocol/codec.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { EncodedElements, grow, Writer } from "../../protocol/wire.ts";
import { isError, type MetadataTopic, type TopicView } from "./topic-view.ts";

/** Initial buffer size for a selection of topics. */
const INITIAL_BYTES = 64 * 1024;

/** Schema of one element of `topics` in a Metadata response. */
const TOPIC = elementSchema(Apis.Metadata.response, "topics");

/**
 * An encoded list of all topics. Clients with the same request version, listener and rights share
 * it.
 */
interface TopicList {
  readonly topics: TopicsImage;
  readonly brokers: ClusterImage["brokers"];
  readonly elements: EncodedElements;
  /** Index of each topic in the list. */
  readonly topicIndexes: ReadonlyMap<TopicImage, number>;
  /**
   * Start position of each topic in the encoded bytes, by index. The final entry marks the end of
   * the last topic.
   */
  readonly startPositions: readonly number[];
  /** Leaders reported to clients, for topics where they differ from the leaders in the image. */
  readonly otherLeaders: ReadonlyMap<TopicImage, readonly number[]>;
}

/**
 * Caches the encoded topics of Metadata responses. Describing and encoding 10,000 partitions takes
 * tens of milliseconds, and after each change many clients request all topics at the same time.
 * Clients therefore share one encoded list, and only changed topics are encoded again.
 */
export class EncodedTopics {
  private readonly maxBytes: number;
  /**
   * Encoded lists, keyed by the request properties that affect the response. The least recently
   * used list comes first.
   */
  private readonly lists = new Map<string, TopicList>();
  private bytes = 0;

  /** `maxBytes` limits the cached lists. A megabyte is enough for about 25,000 partitions. */
  constructor(maxBytes: number = Number.POSITIVE_INFINITY) {
    this.maxBytes = maxBytes;
  }

  /** Total size of the cached lists, in bytes. */
  get cachedBytes(): number {
    return this.bytes;
  }

  encodeAll(view: TopicView): EncodedElements {
    return this.listFor(view).elements;
  }

  /** Returns the encoded topics and errors, in the given order. */
  encodeSome(view: TopicView, topics: readonly (TopicImage | MetadataTopic)[]): EncodedElements {
    const { elements, topicIndexes, startPositions } = this.listFor(view);
    const w = new Writer(INITIAL_BYTES);
    for (const topic of topics) {
      if (isError(topic)) {
        encodeInto(TOPIC, view.version, topic, w);
        continue;
      }
      const index = topicIndexes.get(topic) as number;
      append(w, elements.bytes.subarray(startPositions[index], startPositions[index + 1]));
    }
    return new EncodedElements(topics.length, w.bytes.subarray(0, w.at));
  }

  private listFor(view: TopicView): TopicList {
    const key = `${view.version} ${view.topicOperations} ${view.listener}`;
    const before = this.lists.get(key) ?? null;
    const list = before !== null && isCurrent(before, view) ? before : encodeList(view, before);
    if (before !== null) this.drop(key, before);
    this.keep(key, list);
    return list;
  }

  private keep(key: string, list: TopicList): void {
    const { length } = list.elements.bytes;
    if (length > this.maxBytes) return;
    this.lists.set(key, list);
    this.bytes += length;
    for (const [oldest, each] of this.lists) {
      if (this.bytes <= this.maxBytes) return;
      this.drop(oldest, each);
    }
  }

  private drop(key: string, list: TopicList): void {
    this.lists.delete(key);
    this.bytes -= list.elements.bytes.length;
  }
}

function isCurrent(list: TopicList, { image, mayReportOtherLeaders }: TopicView): boolean {
  return (
    list.topics === image.topics &&
    list.brokers === image.cluster.brokers &&
    !mayReportOtherLeaders &&
    list.otherLeaders.size === 0
  );
}

/** Encodes the list of all topics, reusing unchanged topics from the previous list. */
function encodeList(view: TopicView, before: TopicList | null): TopicList {
  const { topics, cluster } = view.image;
  const known = before?.brokers === cluster.brokers ? before : null;
  const w = new Writer((known?.elements.bytes.length ?? 0) + 1024);
  const topicIndexes = new Map<TopicImage, number>();
  const startPositions = [0];
  const otherLeaders = new Map<TopicImage, readonly number[]>();
  for (const topic of topics.byName.values()) {
    const leaders = view.otherLeaders(topic);
    if (leaders !== null) otherLeaders.set(topic, leaders);
    const index = known?.topicIndexes.get(topic);
    if (known !== null && index !== undefined && sameNumbers(leaders, known.otherLeaders.get(topic) ?? null)) {
      append(w, known.elements.bytes.subarray(known.startPositions[index], known.startPositions[index + 1]));
    } else {
      encodeInto(TOPIC, view.version, view.describeTopic(topic, leaders), w);
    }
    topicIndexes.set(topic, topicIndexes.size);
    startPositions.push(w.at);
  }
  const elements = new EncodedElements(topicIndexes.size, w.bytes.slice(0, w.at));
  return { topics, brokers: cluster.brokers, elements, topicIndexes, startPositions, otherLeaders };
}

function append(w: Writer, bytes: Uint8Array): void {
  if (w.at + bytes.length > w.bytes.length) grow(w, w.at, bytes.length);
  w.bytes.set(bytes, w.at);
  w.at += bytes.length;
}

function sameNumbers(a: readonly number[] | null, b: readonly number[] | null): boolean {
  if (a === null || b === null) return a === b;
  return a.length === b.length && a.every((leader, i) => leader === b[i]);
}
