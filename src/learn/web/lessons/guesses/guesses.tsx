import { Link } from "@tanstack/react-router";
import { useState } from "react";
import { Copy } from "../../../../console/web/ui/parts";
import { findChapter } from "../../../chapters/chapters";
import { FIRST_SCENE, STOPS } from "../../../chapters/path";
import { WAYS } from "../../../chapters/ways";
import { guessesText, type StoredGuess } from "../../../lessons/guesses";
import { deleteGuesses, storedGuesses } from "../../engine/stored-guesses";

/**
 * Lists the learner's wrong answers next to the right answers. The answers are stored only in this
 * browser.
 */
export function Page() {
  const [{ guesses, problem }, setKept] = useState(storedGuesses);
  const wrong = guesses.filter(({ right }) => right !== "").toReversed();
  const right = guesses.length - wrong.length;
  return (
    <>
      <h1>{scoreHeading(right, guesses.length)}</h1>
      <p className="lede">
        {guesses.length === 0
          ? "Guessing costs nothing, and every answer comes with an explanation."
          : wrong.length === 0
            ? "You made no mistakes. For something harder, repair a broken cluster."
            : "Compare your guesses with what the cluster did."}{" "}
        {problem}
      </p>
      <ul className="guesses">
        {wrong.map((each) => (
          <WrongGuess key={`${each.chapter} ${each.step}`} guess={each} />
        ))}
      </ul>
      <div className="act">
        {wrong.length === 0 ? (
          <Link className="go" to="/" search={{ chapter: guesses.length === 0 ? "learn" : "sixty" }}>
            {guesses.length === 0 ? "Guess what happens" : "Repair a cluster"}
          </Link>
        ) : (
          <>
            <Copy text={guessesText(wrong)} label="These guesses as text" />
            <button
              type="button"
              className="quiet"
              onClick={() => {
                deleteGuesses();
                setKept(storedGuesses());
              }}
            >
              Delete them
            </button>
          </>
        )}
      </div>
    </>
  );
}

function scoreHeading(right: number, all: number): string {
  if (all === 0) return "You have not guessed yet.";
  return right === all ? `All ${all} right on the first try.` : `${right} of ${all} right on the first try.`;
}

function WrongGuess({ guess: { chapter, ask, said, reply, right, why } }: { guess: StoredGuess }) {
  const title = (findChapter(chapter) ?? STOPS.find(({ id }) => id === chapter))?.title;
  const way = WAYS.find(({ id }) => id === chapter);
  return (
    <li>
      <h2>{ask}</h2>
      <dl>
        <dt>You said</dt>
        <dd>
          <b>{said}</b> <span className="muted">{reply === why ? "" : reply}</span>
        </dd>
        <dt>Right answer</dt>
        <dd>
          <b>{right}</b> <span className="muted">{why}</span>
        </dd>
      </dl>
      {title === undefined ? null : (
        <Link className="quiet-link" to="/" search={chapter === FIRST_SCENE ? {} : { chapter }}>
          Play “{title}” again
        </Link>
      )}
      {way === undefined ? null : (
        <Link className="quiet-link" to="/learn" search={{ way: way.id }}>
          Open “{way.name}” again
        </Link>
      )}
    </li>
  );
}
