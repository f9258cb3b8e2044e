import { Link } from "@tanstack/react-router";
import { TIMED_FAILOVER } from "../../chapters/differences";
import { FIRST_SCENE } from "../../chapters/path";
import type { Play } from "../../story/play";
import type { Story } from "../../story/story";
import { explainTerms } from "../../story/terms";
import { timeText } from "../../story/time-bar";
import { markSceneSeen } from "../engine/seen";
import { NextChapter } from "../lessons/chapter-list";
import { OtherWays } from "../lessons/way-list";
import { Folded } from "../parts/folded";
import { buildReceipt } from "../parts/receipt";
import { ReceiptCard } from "../parts/slip";

interface EndingProps {
  readonly play: Play;
  readonly story: Story;
  /** Whether the learner has played the story, rather than watched a teacher or a link play it. */
  readonly isPlayed: boolean;
}

/**
 * Renders what follows the quiz: the next chapter, a receipt that the learner can save, and eight
 * Kafka terms that explain the story.
 */
export function Ending({ play, story, isPlayed }: EndingProps) {
  // The path below must already show the story as done.
  if (isPlayed) markSceneSeen(FIRST_SCENE);
  return (
    <div className="scene is-after">
      <NextChapter />
      <p className="difference">
        <b>Apache Kafka takes longer to choose a new leader.</b> {TIMED_FAILOVER}
      </p>
      <Folded title="Your receipt, and eight Kafka terms">
        <div className="end">
          <ReceiptCard receipt={buildReceipt(play)} />
          <dl className="terms">
            {explainTerms(play, story, timeText).map(({ id, name, meaning, here }) => (
              <div key={id}>
                <dt>
                  <Link to="/glossary" search={{ term: id }}>
                    {name}
                  </Link>{" "}
                  {meaning}
                </dt>
                <dd>{here}</dd>
              </div>
            ))}
          </dl>
        </div>
      </Folded>
      <OtherWays />
    </div>
  );
}
