import { useRef, useState } from "react";
import { backend } from "../../../../console/web/ui/backend";
import { useStatus } from "../../../../console/web/ui/status";
import { withKafkajsSetup } from "../../../lessons/code-lines";
import type { StepResult } from "../../../lessons/code-steps";
import type { StoryStore } from "../../engine/store";
import { PrimaryButton } from "../../parts/go";
import { Proof } from "../proof";
import { Editor } from "./editor";
import { useProgram } from "./use-program";

interface LinesProps {
  readonly store: StoryStore;
  readonly code: string;
  onCode(code: string): void;
  readonly checked: StepResult;
  onNext(): void;
  /** Code that the step offers to insert. */
  readonly offered?: { readonly label: string; readonly code: string };
  /** Whether the program keeps running when the next step begins. */
  readonly keepsRunning?: boolean;
}

/**
 * Renders a code editor, buttons to run and stop the program, the result of the step's check, and a
 * button for the next step.
 */
export function Lines({ store, code, onCode, checked, onNext, offered, keepsRunning }: LinesProps) {
  const program = useProgram(store);
  const go = useRef<HTMLButtonElement>(null);
  const run = (): void => program.run(code);
  const isRunning = program.state.status === "running";
  const press = (): void => {
    if (checked.isDone) {
      if (keepsRunning !== true) program.clear();
      onNext();
    } else run();
  };
  return (
    <>
      <Editor code={code} onCode={onCode} onRun={run} program={program.state} />
      <Proof checked={checked} />
      <div className="act">
        <PrimaryButton button={go} isWaiting={isRunning && !checked.isDone} onPress={press}>
          {checked.isDone ? "Next" : isRunning ? "Running …" : "Run"}
        </PrimaryButton>
        {isRunning || program.state.status === "reading" ? (
          <button type="button" className="quiet" onClick={() => program.stop()}>
            Stop it
          </button>
        ) : checked.isDone ? (
          <button type="button" className="quiet" onClick={run}>
            Run again
          </button>
        ) : null}
        {offered === undefined || checked.isDone || code === offered.code ? null : (
          <button
            type="button"
            className="quiet"
            onClick={() => {
              program.clear();
              onCode(offered.code);
              go.current?.focus();
            }}
          >
            {offered.label}
          </button>
        )}
        {backend.isInPage ? null : <CopyForKafkajs code={code} />}
      </div>
    </>
  );
}

/** Shows how to run the same code outside this page. */
function CopyForKafkajs({ code }: { code: string }) {
  const [copied, setCopied] = useState("");
  const status = useStatus();
  const servers = status.data?.bootstrapServers;
  if (servers === undefined) return null;
  return (
    <button
      type="button"
      className="quiet"
      onClick={() => void navigator.clipboard.writeText(withKafkajsSetup(code, servers)).then(() => setCopied(code))}
    >
      <span aria-live="polite">{copied === code ? "Copied" : "Copy for kafkajs"}</span>
    </button>
  );
}
