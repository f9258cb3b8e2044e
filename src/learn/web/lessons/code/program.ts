import type { Group } from "../../../../console/web/groups/group";
import { ApiError, ask, command, describeError } from "../../../../console/web/ui/api";
import { backend } from "../../../../console/web/ui/backend";
import { describeSkipped, guessLoopLine, type Remark } from "../../../lessons/code-lines";
import type { ClusterRequest, FromProgram, ToProgram } from "./program-worker";

export interface ProgramState {
  /**
   * State of the program. `reading` means that the code has run to completion and its consumers are
   * waiting for more messages.
   */
  readonly status: "new" | "running" | "reading" | "ended";
  readonly printed: readonly Remark[];
  /** Whether the program has started a consumer. */
  readonly hasConsumer: boolean;
  /** Reason why its consumer skips messages; "" if it skips none. */
  readonly skipped: string;
  /** Error that ended the program; null if there is none. */
  readonly problem: Remark | null;
}

/** The state of a lesson's topic, according to the events that the page has received. */
export interface LessonTopic {
  readonly topic: string;
  /** Returns the log start offset and the log end offset. */
  bounds(): { readonly start: number; readonly end: number };
}

const NEW_PROGRAM: ProgramState = { status: "new", printed: [], hasConsumer: false, skipped: "", problem: null };
const PING_MS = 500;
/** Number of unanswered pings after which the program is considered stuck in an infinite loop. */
const MAX_UNANSWERED_PINGS = 4;

/**
 * Runs the learner's code in a worker and forwards the code's requests to the cluster through the
 * console's routes.
 */
export class Program {
  state = NEW_PROGRAM;
  private readonly onChange: () => void;
  private readonly log: LessonTopic;
  private worker: Worker | null = null;
  private timer: ReturnType<typeof setInterval> | null = null;
  private work: Promise<unknown> = Promise.resolve();
  /** Names of the topics that are known to exist. */
  private readonly existingTopics = new Set<string>();

  constructor(log: LessonTopic, onChange: () => void) {
    this.log = log;
    this.onChange = onChange;
  }

  run(code: string): void {
    this.close();
    this.change({ ...NEW_PROGRAM, status: "running" });
    const worker = new Worker(new URL("./program-worker.ts", import.meta.url), { type: "module" });
    this.worker = worker;
    const post = (message: ToProgram): void => worker.postMessage(message);
    let unansweredPings = 0;
    let lastLine = 1;
    worker.addEventListener("message", ({ data }: MessageEvent<FromProgram>) => {
      if (this.worker !== worker) return;
      unansweredPings = 0;
      if (data.type === "pong") return;
      if (data.type === "ended") {
        const is = data.isReading ? "reading" : "ended";
        if (this.state.status !== is) this.change({ status: is });
        return;
      }
      const { line } = data;
      lastLine = line;
      if (data.type === "print") this.change({ printed: [...this.state.printed, { line, text: data.text }] });
      else if (data.type === "failed") this.change({ problem: this.state.problem ?? { line, text: data.text } });
      else {
        const { id, request: clusterRequest } = data;
        if (clusterRequest.do === "send") this.noteOtherTopic(clusterRequest.topic, line);
        if (clusterRequest.do === "begin") this.change({ hasConsumer: true });
        // Execute the requests one at a time, like a real client with a single connection.
        this.work = this.work
          .then(() => (this.worker === worker ? this.execute(clusterRequest) : null))
          .then(
            (value) => post({ type: "result", id, value }),
            (error: unknown) => post({ type: "error", id, why: describeError(error) }),
          );
      }
    });
    worker.addEventListener("error", ({ message }) => {
      if (this.worker === worker)
        this.stop({ line: 1, text: `Your code could not be run: ${message || "the worker did not start"}.` });
    });
    this.timer = setInterval(() => {
      if (++unansweredPings <= MAX_UNANSWERED_PINGS) post({ type: "ping" });
      else this.stop({ line: guessLoopLine(code, lastLine), text: "This loop never ends, so your code was stopped." });
    }, PING_MS);
    post({ type: "run", code, topic: this.log.topic });
  }

  /** Stops the program. `problem` is the error that ended it, or null if the learner stopped it. */
  stop(problem: Remark | null = null): void {
    this.close();
    this.change({ status: "ended", ...(problem === null ? {} : { problem }) });
  }

  /** Stops the program and clears its output. */
  clear(): void {
    this.close();
    this.change(NEW_PROGRAM);
  }

  close(): void {
    this.worker?.terminate();
    this.worker = null;
    if (this.timer !== null) clearInterval(this.timer);
    this.timer = null;
  }

  private change(change: Partial<ProgramState>): void {
    this.state = { ...this.state, ...change };
    this.onChange();
  }

  /** Explains why the step ignores messages that go to a topic other than the lesson's. */
  private noteOtherTopic(topic: string, line: number): void {
    const { printed } = this.state;
    const text = `This goes to the topic “${topic}”, but the lesson watches only “${this.log.topic}”.`;
    if (topic !== this.log.topic && printed.every((each) => each.text !== text))
      this.change({ printed: [...printed, { line, text }] });
  }

  private async execute(clusterRequest: ClusterRequest): Promise<unknown> {
    const { topic } = clusterRequest;
    switch (clusterRequest.do) {
      case "create": {
        const { copies } = clusterRequest;
        await command("/api/topics", { name: topic, partitions: 1, replicas: copies, configs: {} });
        return null;
      }
      case "send": {
        const { acks, key, value } = clusterRequest;
        const request = { run: backend.nameRun(), topic, partition: 0, value, key, acks };
        const { offset } = await this.send(request);
        return offset === null ? null : { topicName: topic, partition: 0, errorCode: 0, baseOffset: String(offset) };
      }
      case "begin": {
        if (topic !== this.log.topic) throw new Error(`In this lesson, consumers can only read “${this.log.topic}”.`);
        const { start, end } = this.log.bounds();
        const { group, fromBeginning } = clusterRequest;
        const committed = await fetchCommittedOffset(group, topic);
        const offset = committed ?? (fromBeginning ? start : end);
        this.change({ skipped: describeSkipped(offset, start, group, committed !== null) });
        return offset;
      }
      case "read": {
        const { offset } = clusterRequest;
        return offset < this.log.bounds().end ? ((await read(topic, offset)).value ?? "") : null;
      }
      default:
        // A link to a simulated run has no action that only commits.
        return read(topic, clusterRequest.offset - 1, { group: clusterRequest.group });
    }
  }

  private async send(request: { readonly topic: string }): Promise<{ offset: number | null }> {
    if (!this.existingTopics.has(request.topic)) {
      await command("/api/story/topic", { topic: request.topic, replicas: 3 });
      this.existingTopics.add(request.topic);
    }
    return command("/api/run", request);
  }
}

/** Reads a message, and commits the next offset for `group`, or else for the console's own group. */
function read(topic: string, offset: number, group: { group?: string } = {}): Promise<{ value: string | null }> {
  return command("/api/read", { run: "", topic, partition: 0, offset, sentCrc: null, ...group });
}

/** Returns the committed offset of a group, or null if the group has none. */
async function fetchCommittedOffset(group: string, topic: string): Promise<number | null> {
  try {
    const { partitions } = await ask<Group>(`/api/groups/${encodeURIComponent(group)}`);
    const at = partitions.find((each) => each.topic === topic && each.partition === 0)?.committed ?? -1;
    return at < 0 ? null : at;
  } catch (error) {
    // The request fails if the group does not exist yet.
    if (error instanceof ApiError) return null;
    throw error;
  }
}
