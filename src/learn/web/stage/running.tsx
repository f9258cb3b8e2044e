import { createPortal } from "react-dom";
import type { Story } from "../../story/story";
import { BrokerMark } from "../parts/icons";

/** Shows the running brokers in the page header. */
export function RunningBrokers({ story }: { story: Story }) {
  const place = document.getElementById("running");
  if (place === null) return null;
  const brokers = story.allBrokers;
  const up = brokers.filter((each) => story.isUp(each)).length;
  return createPortal(
    <>
      {brokers.map((each) => (
        <BrokerMark key={each.id} id={each.id} isUp={story.isUp(each)} />
      ))}
      <span>
        {up} of {brokers.length} <span className="on-wide">brokers </span>running
      </span>
    </>,
    place,
  );
}
