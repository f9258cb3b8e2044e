import type { ProgramState } from "./program";

interface EditorProps {
  readonly code: string;
  onCode(code: string): void;
  onRun(): void;
  readonly program: ProgramState;
}

/** Renders a code editor that shows each line's latest output or error next to that line. */
export function Editor({ code, onCode, onRun, program: { printed, problem } }: EditorProps) {
  const count = code.split("\n").length;
  const last = new Map<number, { text: string; times: number }>();
  for (const { line, text } of printed) last.set(line, { text, times: (last.get(line)?.times ?? 0) + 1 });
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
              {times > 1 ? <span className="muted"> · {times} times</span> : null}
            </li>
          ))}
        {problem === null ? null : (
          <li className="bad" role="alert" id="line-problem" style={{ "--line": problem.line } as React.CSSProperties}>
            <span className="at">Line {problem.line}:</span> {problem.text}
          </li>
        )}
      </ul>
    </div>
  );
}
