import type { Admin } from "../../admin/admin.js";
import { NotAcceptedFailure } from "../../admin/client/connection-advice.js";
import { NoResponseFailure } from "../../runtime/failure.js";
import type { Dated } from "../shapes.js";
import { dropOldest } from "./feed/committed-changes.js";
import type { Target } from "./target.js";

/** Maximum number of single topics and groups whose state is kept. */
const MAX_DETAILS = 20;
const REFRESH_MS = 60_000;

type Question<T> = (admin: Admin) => Promise<T>;

/** Thrown if brokers do not respond to a question that they have answered before. */
export class OutdatedFailure extends NoResponseFailure {
  readonly lastKnown: Dated<unknown>;

  constructor({ message, advice, code }: NoResponseFailure, lastKnown: Dated<unknown>) {
    super(message, advice);
    this.code = code;
    this.lastKnown = lastKnown;
  }
}

/** Keeps the latest answers of a cluster, so that a page that is opened during an outage has something to show. */
export class LastKnown {
  private readonly target: Target;
  private readonly followed = new Map<Question<unknown>, Dated<unknown> | undefined>();
  private readonly details = new Map<string, Dated<unknown>>();

  constructor(target: Target) {
    this.target = target;
  }

  /** Returns a function that asks `question`. `refresh` asks it too. */
  follow<T>(question: Question<T>): () => Promise<T> {
    this.followed.set(question, undefined);
    return () => this.askAndKeep(this.followed, question, question);
  }

  /** Asks about a single topic or group. */
  ask<T>(subject: string, question: Question<T>): Promise<T> {
    dropOldest(this.details, MAX_DETAILS);
    return this.askAndKeep(this.details, subject, question);
  }

  /** Asks the followed questions that no page has asked lately. */
  async refresh(): Promise<void> {
    for (const [question, known] of [...this.followed])
      if (known === undefined || this.target.runtime.wallMs() - known.at >= REFRESH_MS)
        await this.askAndKeep(this.followed, question, question);
  }

  private async askAndKeep<K, T>(
    answers: Map<K, Dated<unknown> | undefined>,
    key: K,
    question: Question<T>,
  ): Promise<T> {
    try {
      const value = await this.target.ask(question);
      answers.delete(key);
      answers.set(key, { at: this.target.runtime.wallMs(), value });
      return value;
    } catch (error) {
      const known = answers.get(key);
      const isSilent = error instanceof NoResponseFailure && !(error instanceof NotAcceptedFailure);
      throw isSilent && known !== undefined ? new OutdatedFailure(error, known) : error;
    }
  }
}
