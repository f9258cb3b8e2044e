import { useRef } from "react";
import type { StoryBase } from "../../../console/event";
import { backend } from "../../../console/web/ui/backend";
import { useChange } from "../../../console/web/ui/change";
import { ErrorNote } from "../../../console/web/ui/parts";
import { REPLICATED_TOPIC } from "../engine/actions";
import type { LoadedControls } from "./controls";

type Props = Pick<LoadedControls, "base" | "onLocationChange">;

/**
 * Returns a function that starts or deletes the scratch cluster, shows the cluster now in use, and
 * then calls `done`.
 */
function useScratch(onLocationChange: Props["onLocationChange"], done: () => void = () => undefined) {
  const { isPending, error, start } = useChange(async (send, on: boolean) => {
    await send("/api/scratch", { on });
    onLocationChange({ topic: REPLICATED_TOPIC, partition: 0, isScratch: on });
    done();
  });
  return { busy: isPending, error, turn: start };
}

function startText({ scratch }: StoryBase, busy: boolean): string {
  if (busy) return "Starting …";
  return scratch === "running" ? "Open the scratch cluster" : "Start a scratch cluster";
}

/** Renders a button that opens the scratch cluster, for experiments that can run only there. */
export function ScratchButton({ base, onLocationChange }: Props) {
  const { busy, error, turn } = useScratch(onLocationChange);
  return (
    <>
      <button type="button" disabled={busy} onClick={() => turn(true)}>
        {startText(base, busy)}
      </button>
      <ErrorNote error={error} />
    </>
  );
}

/**
 * Explains the scratch cluster while it is displayed. Offers to start one if the main cluster's
 * data is persistent.
 */
export function ScratchNote({ base, onLocationChange }: Props) {
  const note = useRef<HTMLDivElement>(null);
  // Move the focus away from the pressed button, because a button that deletes the new cluster
  // takes its place.
  const { busy, error, turn } = useScratch(onLocationChange, () => note.current?.focus({ preventScroll: true }));
  const isHere = base.scratch === "here";
  // A page with simulated brokers has no second cluster.
  if (backend.isInPage) return null;
  if (!isHere && (base.scratch === null || base.ephemeral)) return null;

  return (
    <div className={`note scratch ${isHere ? "is-amber" : ""}`} data-scratch={base.scratch} ref={note} tabIndex={-1}>
      <p>
        {isHere ? (
          <>
            <strong>This is a scratch cluster.</strong> Its three brokers have their own temporary directory. Your own
            cluster is not affected.
          </>
        ) : (
          <>
            <strong>This cluster's data is kept.</strong> Experiments that lose data run on a temporary scratch cluster.
          </>
        )}
      </p>
      <span className="buttons">
        {isHere ? (
          <>
            <button
              type="button"
              onClick={() => onLocationChange({ topic: REPLICATED_TOPIC, partition: 0, isScratch: false })}
            >
              Back to your cluster
            </button>
            <button type="button" disabled={busy} onClick={() => turn(false)}>
              Delete it
            </button>
          </>
        ) : (
          <button type="button" disabled={busy} onClick={() => turn(true)}>
            {startText(base, busy)}
          </button>
        )}
      </span>
      <ErrorNote error={error} />
    </div>
  );
}
