import { useState } from "react";
import { useAction } from "../../../../console/web/ui/act";
import { backend } from "../../../../console/web/ui/backend";
import { useStatus } from "../../../../console/web/ui/status";
import { formatCrc } from "../../../story/parts";
import { type ReplicaReadResult, readFromEach } from "../../engine/actions";
import type { StoryStore } from "../../engine/store";
import { BrokerMark } from "../../parts/icons";
import { InTerminal, StepActions } from "../../parts/step";

/** Shows the same message in the log files of all brokers. */
export function Files({ store, onNext }: { store: StoryStore; onNext(): void }) {
  const [copies, setCopies] = useState<readonly ReplicaReadResult[] | null>(null);
  const { busy, error, act } = useAction();
  const { run } = store.story ?? { run: null };
  const open = (): Promise<void> => act(async () => setCopies((await readFromEach(store)).copies));
  return (
    <>
      <StepActions
        label={copies === null ? "Open the files" : "Next"}
        isWaiting={busy}
        onPress={() => (copies === null ? void open() : onNext())}
        error={error}
      >
        {backend.isInPage ? null : <GrepCommand text={run?.value ?? "hi"} />}
      </StepActions>
      {copies === null ? null : (
        <ul className="files">
          {copies.map(({ broker, error: problem, crc }) => (
            <li key={broker}>
              <p>
                <BrokerMark id={broker} /> <b>Broker {broker}</b>
              </p>
              <p className="muted mono">{store.topic}-0/00000000000000000000.log</p>
              {crc === null ? (
                <p className="bad">{problem}</p>
              ) : (
                <>
                  <p className="m">{run?.value}</p>
                  <p className="mono">checksum {formatCrc(crc)}</p>
                </>
              )}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

/** Shows commands that the learner can run to find the message in the files on this machine. */
function GrepCommand({ text }: { text: string }) {
  const status = useStatus();
  const folder = status.data?.processes[0]?.dataDir.replace(/[^/\\]+$/, "");
  if (folder === undefined || folder === "") return null;
  return <InTerminal command={`grep -l "${text}" ${folder}*/story-0/*.log`} />;
}
