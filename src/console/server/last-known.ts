import { type DeniedFailure, isDenial, type Right } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import { NotAcceptedFailure } from "../../admin/client/connection-advice.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import type { Dated } from "../shapes.ts";
import { dropOldest } from "./feed/committed-changes.ts";
import type { Channel, Target } from "./target.ts";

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
  private readonly details = new Map<string, Dated<unknown> | undefined>();
  private readonly channels = new Map<Question<unknown>, Channel | undefined>();
  private erasures = 0;

  constructor(target: Target) {
    this.target = target;
  }

  /** The right to describe each topic and group whose own state is kept. */
  get subjects(): Right[] {
    return [...this.details].flatMap(([subject, known]): Right[] => {
      const [, type, name] = /^(topic|group) (.*)$/s.exec(subject) ?? [];
      return known && name ? [{ operation: "describe", type: type as Right["type"], name }] : [];
    });
  }

  /** Returns a function that asks `question`. `refresh` asks it too. */
  follow<T>(question: Question<T>, channel?: Channel): () => Promise<T> {
    this.channels.set(question, channel);
    this.followed.set(question, undefined);
    return () => this.askAndKeep(this.followed, question, question);
  }

  /** Asks a question that only pages repeat. The `subject` of a single topic or group is "topic NAME" or "group NAME". */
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

  /** After a denial to describe a topic or group, erases every answer that contains its name. */
  onDenied({ right: { operation, name } }: DeniedFailure): void {
    if (operation !== "describe" || name === null) return;
    this.erasures++;
    const text = JSON.stringify(name).slice(1, -1);
    for (const answers of [this.followed, this.details] as Map<unknown, Dated<unknown> | undefined>[])
      for (const [key, known] of answers) if (JSON.stringify(known?.value)?.includes(text)) answers.set(key, undefined);
  }

  private async askAndKeep<K, T>(
    answers: Map<K, Dated<unknown> | undefined>,
    key: K,
    question: Question<T>,
  ): Promise<T> {
    const { erasures } = this;
    try {
      const value = await this.target.ask(question, this.channels.get(question));
      // The answer may be older than the denial.
      if (erasures !== this.erasures) return value;
      answers.delete(key);
      answers.set(key, { at: this.target.runtime.wallMs(), value });
      return value;
    } catch (error) {
      if (isDenial(error) && answers.has(key)) answers.set(key, undefined);
      const known = answers.get(key);
      const isSilent = error instanceof NoResponseFailure && !(error instanceof NotAcceptedFailure);
      throw isSilent && known !== undefined ? new OutdatedFailure(error, known) : error;
    }
  }
}
