import type { Card } from "./cards.ts";

/**
 * Days until a card is shown again after one, two, three, and four or more right answers in a row.
 */
const REPEAT_DAYS = [1, 3, 7, 21] as const;
/** Number of turns after which a card that the learner did not know may be shown again. */
const TURNS_UNTIL_RETRY = 3;

/** The state of a card that the learner has answered before. */
interface CardState {
  /** Number of right answers in a row. */
  readonly known: number;
  /** First day on which the card is due. */
  readonly day: number;
  /** First turn in which the card may be shown again. */
  readonly turn: number;
}

/** The learner's answers to all cards. Days are counted from 1970, in the learner's time zone. */
export interface Deck {
  /** Number of answers that the learner has given so far. */
  readonly turn: number;
  readonly answered: Readonly<Record<string, CardState>>;
}

export const NEW_DECK: Deck = { turn: 0, answered: {} };

export function withAnswer({ turn, answered }: Deck, id: string, isKnown: boolean, today: number): Deck {
  const known = isKnown ? (answered[id]?.known ?? 0) + 1 : 0;
  const next: CardState = isKnown
    ? { known, day: today + REPEAT_DAYS[Math.min(known, REPEAT_DAYS.length) - 1], turn: 0 }
    : { known, day: today, turn: turn + TURNS_UNTIL_RETRY };
  return { turn: turn + 1, answered: { ...answered, [id]: next } };
}

/**
 * Returns the next card. Due cards come first, followed by new cards. If there are neither, a card
 * that the learner missed is repeated early.
 */
export function nextCard(deck: Deck, cards: readonly Card[], today: number): Card | null {
  const due = cards.filter(({ id }) => dueDay(deck, id, today) <= today);
  const turnOf = ({ id }: Card): number => deck.answered[id]?.turn ?? deck.turn;
  const ready = due.filter((card) => turnOf(card) <= deck.turn);
  return (ready.length > 0 ? ready : due).toSorted((a, b) => turnOf(a) - turnOf(b))[0] ?? null;
}

/** Returns the number of days until a card is due, or null if there are no cards. */
export function daysUntilNext(deck: Deck, cards: readonly Card[], today: number): number | null {
  return cards.length === 0 ? null : Math.min(...cards.map(({ id }) => dueDay(deck, id, today))) - today;
}

function dueDay({ answered }: Deck, id: string, today: number): number {
  const day = answered[id]?.day ?? today;
  // If the day is too far in the future, the clock was wrong when the learner answered the card.
  return day > today + REPEAT_DAYS[REPEAT_DAYS.length - 1] ? today : day;
}

/**
 * Returns the learner's local day number at time `ms`. `minutesBehindUtc` comes from
 * `getTimezoneOffset`.
 */
export function dayAt(ms: number, minutesBehindUtc: number): number {
  return Math.floor((ms - minutesBehindUtc * 60_000) / 86_400_000);
}

/** Parses stored answers. Returns null if they are invalid. */
export function readDeck(text: string): Deck | null {
  let found: unknown;
  try {
    found = JSON.parse(text);
  } catch {
    return null;
  }
  if (typeof found !== "object" || found === null) return null;
  const { turn, answered } = found as Partial<Deck>;
  if (!isCount(turn) || typeof answered !== "object" || answered === null) return null;
  const isWhole = Object.values(answered).every(
    (each: Partial<CardState> | null) => isCount(each?.known) && isCount(each?.day) && isCount(each?.turn),
  );
  return isWhole ? { turn, answered } : null;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
