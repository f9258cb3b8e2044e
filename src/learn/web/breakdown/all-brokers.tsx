import { backend } from "../../../console/web/ui/backend";
import { ErrorNote } from "../../../console/web/ui/parts";
import { isPlayable } from "../../chapters/chapters";
import { bucket, wiped } from "../../chapters/disks";
import { all, late } from "../../chapters/machines";
import { Card } from "./card";
import type { LoadedControls } from "./controls";
import { ScratchButton } from "./scratch";

/** Renders the faults that affect all brokers, and offers the chapters about them. */
export function AllBrokers({ store, story, base, errors, onFault, onLocationChange, onChapter }: LoadedControls) {
  if (base.noFaults !== null) return null;
  const { isPast } = store;
  const isScratch = base.scratch === "here";
  return (
    <Card title="All brokers at once" id="all-at-once" className="player">
      <p className="small">
        The page cache belongs to the operating system, so it keeps what a killed broker wrote. To survive power cuts as
        well, set <code>holdfast.ack.after=fsync</code>. Wiping deletes all records, topics and the cluster's metadata.
        {isScratch ? "" : " It runs only on a scratch cluster, which leaves your own cluster unchanged."}
      </p>
      <div className="buttons">
        <button type="button" className="danger" disabled={isPast} onClick={() => onFault("kill", null)}>
          Kill all
        </button>
        <button type="button" className="danger" disabled={isPast || !isScratch} onClick={() => onFault("wipe", null)}>
          Kill all and wipe
        </button>
        <button type="button" disabled={isPast || story.downBrokers.length === 0} onClick={() => onFault("heal", null)}>
          Start all
        </button>
        {isScratch || base.scratch === null ? null : <ScratchButton base={base} onLocationChange={onLocationChange} />}
      </div>
      <ErrorNote error={errors.all} />
      <h3>Play a chapter, and predict the result</h3>
      <div className="buttons">
        {[all, wiped, bucket, late]
          .filter((each) => isPlayable(each, backend.isInPage))
          .map(({ id, title }) => (
            <button key={id} type="button" onClick={() => onChapter(id)}>
              {title}
            </button>
          ))}
      </div>
    </Card>
  );
}
