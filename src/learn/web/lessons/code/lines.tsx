import { useRef, useState } from "react";
import { backend } from "../../../../console/web/ui/backend";
import { useStatus } from "../../../../console/web/ui/status";
import { notYet, type ProgramStep } from "../../../lessons/checks";
import { withKafkajsSetup } from "../../../lessons/code-lines";
import type { StoryStore } from "../../engine/store";
import { QuietButton, StepActions } from "../../parts/step";
import { Proof } from "../proof";
import type { Steps } from "../use-steps";
import { Editor } from "./editor";
import { useProgram } from "./use-program";

interface LinesProps {
  readonly store: StoryStore;
  readonly steps: Steps;
  readonly offered?: ProgramStep["offered"];
  readonly note?: ProgramStep["note"];
  /** Whether the program keeps running when the next step begins. */
  readonly keepsRunning?: boolean;
}

/**
 * Renders a code editor, buttons to run and stop the program, the result of the step's check, and a
 * button for the next step.
 */
export function Lines({ store, steps: { code, onCode, checked, next }, offered, note, keepsRunning }: LinesProps) {
  const program = useProgram(store);
  const go = useRef<HTMLButtonElement>(null);
  const run = (): void => program.run(code);
  const isRunning = program.state.status === "running";
  // A consumer that is still at work has committed nothing yet.
  const hint = isRunning && program.state.hasConsumer ? "" : program.state.skipped || checked.says;
  const press = (): void => {
    if (checked.isDone) {
      if (keepsRunning !== true) program.clear();
      next();
    } else run();
  };
  return (
    <>
      <Editor code={code} onCode={onCode} onRun={run} program={program.state} />
      {note === undefined ? null : <p className="editor-note">{note}</p>}
      <Proof checked={checked.isDone ? checked : notYet(hint)} />
      <StepActions
        label={checked.isDone ? "Next" : isRunning ? "Running …" : "Run"}
        button={go}
        isWaiting={isRunning && !checked.isDone}
        onPress={press}
      >
        {isRunning || program.state.status === "reading" ? (
          <QuietButton label="Stop it" onPress={() => program.stop()} />
        ) : checked.isDone ? (
          <QuietButton label="Run again" onPress={run} />
        ) : null}
        {offered === undefined || checked.isDone || code === offered.code ? null : (
          <QuietButton
            label={offered.label}
            onPress={() => {
              program.clear();
              onCode(offered.code);
              go.current?.focus();
            }}
          />
        )}
        {backend.isInPage ? null : <CopyForKafkajs code={code} topic={store.topic} />}
      </StepActions>
    </>
  );
}

/** Shows how to run the same code outside this page. */
function CopyForKafkajs({ code, topic }: { code: string; topic: string }) {
  const [copied, setCopied] = useState("");
  const status = useStatus();
  const servers = status.data?.bootstrapServers;
  if (servers === undefined) return null;
  return (
    <button
      type="button"
      className="quiet"
      onClick={() =>
        void navigator.clipboard.writeText(withKafkajsSetup(code, servers, topic)).then(() => setCopied(code))
      }
    >
      <span aria-live="polite">{copied === code ? "Copied" : "Copy for kafkajs"}</span>
    </button>
  );
}
