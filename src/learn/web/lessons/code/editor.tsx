import type { ProgramState } from "./program";

interface EditorProps {
  readonly code: string;
  onCode(code: string): void;
  onRun(): void;
  readonly program: ProgramState;
}

/**
 * Renders a code editor that shows each line's latest output or error next to that line. A consumer's output is listed
 * in full below the code instead.
 */
export function Editor({ code, onCode, onRun, program: { printed, hasConsumer, problem } }: EditorProps) {
  const count = code.split("\n").length;
  const last = new Map<number, { text: string; times: number }>();
  for (const { line, text } of hasConsumer ? [] : printed)
    last.set(line, { text, times: (last.get(line)?.times ?? 0) + 1 });
  return (
    <div className="editor" style={{ "--lines": count } as React.CSSProperties}>
      <ol className="numbers" aria-hidden="true">
        {Array.from({ length: count }, (_, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: a line is known by its number
          <li key={index} className={problem?.line === index + 1 ? "bad" : ""}>
            {index + 1}
          </li>
        ))}
      </ol>
      <textarea
        value={code}
        onChange={(event) => onCode(event.target.value)}
        onKeyDown={(event) => {
          if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
          event.preventDefault();
          onRun();
        }}
        rows={count}
        wrap="off"
        spellCheck={false}
        autoCapitalize="off"
        autoComplete="off"
        aria-label="Your lines"
        aria-invalid={problem !== null}
        aria-describedby={problem === null ? undefined : "line-problem"}
      />
      <ul className="beside">
        {[...last]
          .filter(([line]) => line !== problem?.line)
          .map(([line, { text, times }]) => (
            <li key={line} style={{ "--line": line } as React.CSSProperties}>
              <span className="at">Line {line}:</span> {text}
              {times > 1 ? <span className="muted"> · the last of {times} outputs</span> : null}
            </li>
          ))}
        {problem === null ? null : (
          <li className="bad" id="line-problem" style={{ "--line": problem.line } as React.CSSProperties}>
            <span role="alert">
              <span className="at">Line {problem.line}:</span> {problem.text}
            </span>
          </li>
        )}
      </ul>
      {hasConsumer ? (
        <ol className="output" aria-label="What your consumer printed">
          {printed.map(({ text }, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: output is only appended
            <li key={index}>{text}</li>
          ))}
        </ol>
      ) : null}
    </div>
  );
}
