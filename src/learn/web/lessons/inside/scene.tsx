import { Fragment, useEffect, useState } from "react";
import { useAction } from "../../../../console/web/ui/act";
import { Loading } from "../../../../console/web/ui/parts";
import { type Chapter, withBrokerIds } from "../../../chapters/chapter";
import { Logs } from "../../../lessons/logs";
import { currentQuestion } from "../../../story/chapter-telling";
import { enterChapter, playMove, repeatStep } from "../../engine/chapter-play";
import type { StoryStore } from "../../engine/store";
import { Guess, Verdict } from "../../parts/guess";
import { BrokerMark } from "../../parts/icons";
import { NotOpened, StepActions } from "../../parts/step";
import { useStoryStore } from "../topic";

/** Plays a chapter and shows the log of each broker, with its leader epochs and high watermark. */
export function Scene({ chapter, onNext, isLast }: { chapter: Chapter; onNext(): void; isLast: boolean }) {
  const store = useStoryStore();
  const { error, act } = useAction();
  /** Error that prevents the chapter from starting; null if there is none. */
  const [problem, setProblem] = useState<unknown>(null);
  useEffect(() => {
    const endLesson = enterChapter(store, chapter, setProblem);
    return () => {
      store.close();
      endLesson();
    };
  }, [store, chapter]);
  const { chapter: run, base } = store;
  if (run === null || base === null)
    return problem === null ? <Loading what="a new topic" /> : <NotOpened error={problem} />;
  const { step, move, cast } = run;
  const say = (text: string): string => withBrokerIds(text, cast);
  const logs = new Logs(store.topic, base.brokers);
  for (const event of store.events) logs.apply(event);
  const question = currentQuestion(run);
  const isStuck = move !== null && (run.isAborted ? run.progressLabel === "" : run.isOverdue);
  return (
    <>
      <p className="proof" role="status">
        {run.unexpectedEvent !== ""
          ? `That was not expected: ${run.unexpectedEvent}.`
          : isStuck
            ? run.isAborted
              ? "That move did not finish. A broker may have been slow, or down."
              : "This takes longer than usual. You can wait, or try again."
            : step === null
              ? `${say(run.explanation)} ${say(chapter.end)}`
              : say(run.explanation)}
      </p>
      <div role="status">{run.settledGuess === null ? null : <Verdict guess={run.settledGuess} />}</div>
      {question === null || move !== null ? null : <Guess question={question} store={store} />}
      {isStuck ? (
        <StepActions label="Try again" onPress={() => void act(() => repeatStep(store, run))} error={error} />
      ) : (
        <StepActions
          label={step === null ? (isLast ? "Finish" : "Next") : `${say(step.button)}${move === null ? "" : " …"}`}
          isWaiting={move !== null || run.progressLabel !== ""}
          tone={step?.danger === true && move === null ? "red" : ""}
          onPress={() => (step === null ? onNext() : void act(() => playMove(store, step)))}
          error={error}
        />
      )}
      <BrokerLogs logs={logs} store={store} />
    </>
  );
}

function BrokerLogs({ logs, store: { story } }: { logs: Logs; store: StoryStore }) {
  return (
    <table className="logs-inside">
      <caption className="visually-hidden">The log of each broker</caption>
      <tbody>
        {[...logs.byBroker].map(([id, { cells, highWatermark }]) => {
          const lane = story?.lanes.get(id);
          const isUp = lane === undefined || story?.isUp(lane) === true;
          const role = isUp ? (id === story?.leader ? "leader" : "follower") : (lane?.state ?? "");
          return (
            <tr key={id} className={isUp ? "" : "is-dead"}>
              <th scope="row">
                <BrokerMark id={id} isUp={isUp || role === "paused"} /> Broker {id}{" "}
                <span className="muted">{role === "running" ? "rejoining" : role}</span>
              </th>
              <td>
                <ol>
                  {cells.map(({ text, epoch }, at) => (
                    // biome-ignore lint/suspicious/noArrayIndexKey: a message is known by its offset
                    <Fragment key={at}>
                      {at === highWatermark ? <HighWatermarkLine offset={highWatermark} /> : null}
                      <li className={at < highWatermark ? "" : "is-behind"}>
                        <b>{text === "" ? "message" : text}</b>
                        <span>
                          offset {at} · leader epoch {epoch}
                        </span>
                      </li>
                    </Fragment>
                  ))}
                  {cells.length === 0 ? <li className="is-empty">empty</li> : null}
                  {cells.length > 0 && highWatermark >= cells.length ? (
                    <HighWatermarkLine offset={highWatermark} />
                  ) : null}
                </ol>
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

/** Draws a line between two messages to mark a broker's view of the high watermark. */
function HighWatermarkLine({ offset }: { offset: number }) {
  return <li className="is-line">high watermark {offset}</li>;
}
