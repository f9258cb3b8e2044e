import assert from "node:assert/strict";
import { test } from "node:test";
import { CARDS } from "./cards.ts";
import { type Deck, dayAt, daysUntilNext, NEW_DECK, nextCard, readDeck, withAnswer } from "./recall.ts";

const TODAY = 20_000;
const fiveCards = CARDS.slice(0, 5);

/**
 * Answers `turns` cards and returns the numbers of the cards shown. The learner knows all cards
 * except those in `unknown`.
 */
function shownCards(deck: Deck, turns: number, unknown: readonly number[]): number[] {
  const found: number[] = [];
  for (let turn = 0; turn < turns; turn++) {
    const card = nextCard(deck, fiveCards, TODAY);
    if (card === null) break;
    const number = fiveCards.indexOf(card);
    found.push(number);
    deck = withAnswer(deck, card.id, !unknown.includes(number) || found.indexOf(number) < turn, TODAY);
  }
  return found;
}

test("only missed cards are repeated on the same day, with up to two other cards in between", () => {
  assert.deepEqual(shownCards(NEW_DECK, 9, [0]), [0, 1, 2, 0, 3, 4]);
  assert.deepEqual(shownCards(NEW_DECK, 9, [3]), [0, 1, 2, 3, 4, 3]);
  assert.deepEqual(shownCards(NEW_DECK, 9, []), [0, 1, 2, 3, 4]);
});

test("a correctly answered card is due again after 1, 3, 7 and 21 days, and then every 21 days", () => {
  const one = CARDS.slice(0, 1);
  let deck = NEW_DECK;
  let day = TODAY;
  const intervals: number[] = [];
  for (let time = 0; time < 5; time++) {
    assert.equal(nextCard(deck, one, day), one[0]);
    deck = withAnswer(deck, one[0].id, true, day);
    assert.equal(nextCard(deck, one, day), null);
    const days = daysUntilNext(deck, one, day) ?? 0;
    assert.equal(nextCard(deck, one, day + days - 1), null);
    intervals.push(days);
    day += days;
  }
  assert.deepEqual(intervals, [1, 3, 7, 21, 21]);
  deck = withAnswer(deck, one[0].id, false, day);
  deck = withAnswer(deck, one[0].id, true, day);
  assert.equal(daysUntilNext(deck, one, day), 1, "after a wrong answer, the intervals start over");
});

test("card selection copes with an empty deck and an incorrect clock", () => {
  assert.equal(nextCard(NEW_DECK, [], TODAY), null);
  assert.equal(daysUntilNext(NEW_DECK, [], TODAY), null);
  const later = withAnswer(NEW_DECK, fiveCards[0].id, true, TODAY + 5000);
  assert.equal(nextCard(later, fiveCards.slice(0, 1), TODAY), fiveCards[0]);
});

test("a day begins at midnight in the learner's time zone", () => {
  const midnight = Date.UTC(2026, 0, 2);
  assert.equal(dayAt(midnight, 0) - dayAt(midnight - 1, 0), 1);
  // Midnight in Berlin is 11 p.m. UTC.
  assert.equal(dayAt(midnight - 3_600_000, -60), dayAt(midnight, 0));
  assert.equal(dayAt(midnight - 3_600_001, -60), dayAt(midnight, 0) - 1);
});

test("a stored deck is restored only if it is intact", () => {
  const deck = withAnswer(withAnswer(NEW_DECK, "why", true, TODAY), "first", false, TODAY);
  assert.deepEqual(readDeck(JSON.stringify(deck)), deck);
  for (const text of [
    "",
    "{",
    "null",
    "7",
    "[]",
    '{"turn":1}',
    '{"turn":-1,"answered":{}}',
    '{"turn":1,"answered":{"why":null}}',
    '{"turn":1,"answered":{"why":{"known":1,"day":"x","turn":0}}}',
  ])
    assert.equal(readDeck(text), null, text);
});
