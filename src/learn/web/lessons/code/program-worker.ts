import {
  CODE_FILE,
  errorText,
  findLineInStack,
  findSyntaxError,
  missingDefinitions,
} from "../../../lessons/code-lines";
import { readSendArguments } from "../../../lessons/send-arguments";

// Runs the learner's code in a worker, which the page can terminate. Under the content security
// policy, only this file may evaluate strings as code, and it has no network access. The page
// therefore forwards the code's requests to the cluster.

/** A request from the learner's code to the cluster. The page executes the request. */
export type ClusterRequest =
  | {
      readonly do: "send";
      readonly topic: string;
      readonly acks: -1 | 0 | 1;
      readonly key: string | null;
      readonly value: string;
    }
  | { readonly do: "create"; readonly topic: string; readonly copies: number }
  | { readonly do: "begin"; readonly topic: string; readonly group: string; readonly fromBeginning: boolean }
  /** Reads the message at this offset, if it exists. */
  | { readonly do: "read"; readonly topic: string; readonly offset: number }
  /** Commits that the group has handled the messages before this offset. */
  | { readonly do: "commit"; readonly topic: string; readonly group: string; readonly offset: number };

export type ToProgram =
  | { readonly type: "run"; readonly code: string; readonly topic: string }
  | { readonly type: "ping" }
  | { readonly type: "result"; readonly id: number; readonly value: unknown }
  | { readonly type: "error"; readonly id: number; readonly why: string };

export type FromProgram =
  | { readonly type: "pong" }
  | { readonly type: "request"; readonly id: number; readonly line: number; readonly request: ClusterRequest }
  | { readonly type: "print"; readonly line: number; readonly text: string }
  | { readonly type: "failed"; readonly line: number; readonly text: string }
  /**
   * The code has run to completion and no promise is pending. If `isReading` is true, consumers are
   * still waiting for messages.
   */
  | { readonly type: "ended"; readonly isReading: boolean };

const MAX_PRINTED = 200;
const MAX_SENT = 200;
const MAX_TEXT = 400;
const POLL_MS = 250;

const AsyncFunction = (async () => undefined).constructor as new (
  ...words: string[]
) => (...given: unknown[]) => Promise<void>;

/** An error in the learner's code, with the line on which it occurred. */
class CodeError extends Error {
  readonly line: number;

  constructor(message: string, line: number) {
    super(message);
    this.line = line;
  }
}

const pendingRequests = new Map<number, { resolve(value: unknown): void; reject(why: Error): void; line: number }>();
let lastId = 0;
let lastLine = 1;
let printed = 0;
let sent = 0;
let lines: readonly string[] = [];
let lessonTopic = "";
/** Whether the code has run to completion. */
let isOver = false;
let readers = 0;

const post = (message: FromProgram): void => postMessage(message);

/** Number of lines that this JavaScript engine inserts before the learner's code. */
const linesBefore = ((): number => {
  try {
    new Function(`throw new Error();\n//# sourceURL=${CODE_FILE}`)();
  } catch (error) {
    return (findLineInStack((error as Error).stack, 0) ?? 1) - 1;
  }
  return 0;
})();

function currentLine(): number {
  lastLine = findLineInStack(new Error().stack, linesBefore) ?? lastLine;
  return lastLine;
}

function sendRequest<T>(request: ClusterRequest, line: number): Promise<T> {
  const id = ++lastId;
  post({ type: "request", id, line, request });
  return new Promise<T>((resolve, reject) => {
    pendingRequests.set(id, { resolve: resolve as (value: unknown) => void, reject, line });
  });
}

function reportError(error: unknown): void {
  const { message, stack } = error instanceof Error ? error : { message: String(error), stack: undefined };
  const line = error instanceof CodeError ? error.line : (findLineInStack(stack, linesBefore) ?? lastLine);
  post({ type: "failed", line, text: errorText(message, lines[line - 1] ?? "") });
}

function reportEndIfFinished(): void {
  if (isOver && pendingRequests.size === 0) post({ type: "ended", isReading: readers > 0 });
}

function formatValue(value: unknown): string {
  if (value instanceof Promise) return "a promise (is an “await” missing?)";
  const text =
    typeof value === "object" && value !== null && !(value instanceof Bytes) ? JSON.stringify(value) : String(value);
  return text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}…` : text;
}

const print = (...values: unknown[]): void => {
  const line = currentLine();
  if (++printed <= MAX_PRINTED) post({ type: "print", line, text: values.map(formatValue).join(" ") });
  else if (printed === MAX_PRINTED + 1) post({ type: "print", line, text: "… and more" });
};

/** The value of a message: bytes that are decoded as text when they are used as a string. */
class Bytes extends Uint8Array {
  override toString(): string {
    return new TextDecoder().decode(this);
  }
}

const producer = () => ({
  connect: () => Promise.resolve(),
  disconnect: () => Promise.resolve(),
  async send(...given: unknown[]): Promise<object[]> {
    const line = currentLine();
    const sending = readSendArguments(given, lessonTopic);
    if (typeof sending === "string") throw new CodeError(sending, line);
    const { topic, acks, messages } = sending;
    const answers: object[] = [];
    for (const { key, value } of messages) {
      if (++sent > MAX_SENT)
        throw new CodeError(`At most ${MAX_SENT} messages can be sent here, so your code was stopped`, line);
      const answer = await sendRequest<object | null>({ do: "send", topic, acks, key, value }, line);
      if (answer !== null) answers.push(answer);
    }
    return answers;
  },
});

type EachMessage = (given: { topic: string; partition: number; message: object }) => unknown;

const consumer = ({ groupId }: { groupId?: unknown } = {}) => {
  const line = currentLine();
  if (typeof groupId !== "string" || groupId === "")
    throw new CodeError('A consumer needs a group, for example groupId: "me"', line);
  const topics: { topic: string; fromBeginning: boolean }[] = [];
  return {
    connect: () => Promise.resolve(),
    disconnect: () => Promise.resolve(),
    async subscribe(wanted: { topic?: unknown; topics?: unknown; fromBeginning?: unknown } = {}): Promise<void> {
      const names = Array.isArray(wanted.topics) ? wanted.topics : [wanted.topic];
      if (!names.every((name) => typeof name === "string" && name !== ""))
        throw new CodeError('A consumer needs a topic, for example topic: "mine"', currentLine());
      for (const topic of names) topics.push({ topic, fromBeginning: wanted.fromBeginning === true });
    },
    async run({ eachMessage }: { eachMessage?: unknown } = {}): Promise<void> {
      const at = currentLine();
      if (typeof eachMessage !== "function")
        throw new CodeError("eachMessage must be a function that processes a message", at);
      for (const { topic, fromBeginning } of topics) {
        const offset = await sendRequest<number>({ do: "begin", topic, group: groupId, fromBeginning }, at);
        readers++;
        void deliverMessages(topic, groupId, offset, eachMessage as EachMessage, at)
          .catch(reportError)
          .finally(() => {
            readers--;
            reportEndIfFinished();
          });
      }
    },
  };
};

/** Like kafkajs, commits only messages that `each` has handled: when there are no more for now, or when it throws. */
async function deliverMessages(
  topic: string,
  group: string,
  from: number,
  each: EachMessage,
  line: number,
): Promise<void> {
  let offset = from;
  for (;;) {
    const committed = offset;
    try {
      for (; ; offset++) {
        const text = await sendRequest<string | null>({ do: "read", topic, offset }, line);
        if (text === null) break;
        const value = new Bytes(new TextEncoder().encode(text));
        await each({ topic, partition: 0, message: { offset: String(offset), key: null, value, headers: {} } });
      }
    } finally {
      if (offset > committed) await sendRequest({ do: "commit", topic, group, offset }, line);
    }
    reportEndIfFinished();
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

const admin = () => ({
  connect: () => Promise.resolve(),
  disconnect: () => Promise.resolve(),
  async createTopics({ topics }: { topics?: unknown } = {}): Promise<boolean> {
    const line = currentLine();
    if (!Array.isArray(topics))
      throw new CodeError('topics must be a list: [{ topic: "proof", replicationFactor: 3 }]', line);
    for (const { topic, replicationFactor } of topics as { topic?: unknown; replicationFactor?: unknown }[])
      await sendRequest({ do: "create", topic: String(topic), copies: Number(replicationFactor ?? 3) }, line);
    return true;
  },
});

async function run(code: string, topic: string): Promise<void> {
  lessonTopic = topic;
  lines = code.split("\n");
  const compile = (text: string) => new AsyncFunction("kafka", "console", `${text}\n//# sourceURL=${CODE_FILE}`);
  const errorOf = (text: string): string | null => {
    try {
      compile(text);
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  };
  const mistake = findSyntaxError(code, errorOf);
  if (mistake !== null) throw new CodeError(mistake.text, mistake.line);
  // The definitions share the first line, so that the line numbers stay the learner's.
  const program = compile([...missingDefinitions(code, topic), code].join(" "));
  await program({ producer, consumer, admin }, { log: print, info: print, warn: print, error: print });
}

addEventListener("message", ({ data }: MessageEvent<ToProgram>) => {
  switch (data.type) {
    case "ping":
      post({ type: "pong" });
      break;
    case "run":
      run(data.code, data.topic)
        .catch(reportError)
        .finally(() => {
          isOver = true;
          reportEndIfFinished();
        });
      break;
    default: {
      const request = pendingRequests.get(data.id);
      pendingRequests.delete(data.id);
      if (data.type === "result") request?.resolve(data.value);
      else request?.reject(new CodeError(data.why, request.line));
      // If the code was awaiting this result, let it continue before checking whether it has ended.
      setTimeout(reportEndIfFinished);
    }
  }
});

// Report rejections of promises that the code did not await.
addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  reportError(event.reason);
});
