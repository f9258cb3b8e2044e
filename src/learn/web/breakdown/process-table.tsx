import { useState } from "react";
import { Scroller } from "../../../console/web/ui/parts";
import type { Row } from "../../story/parts";
import type { BoardView } from "../../story/summary";
import { Card } from "./card";

export function ProcessTable({ story, highlighted }: { story: BoardView; highlighted: number | null }) {
  return (
    <Card title="Process table" tag="as the brokers reported it">
      <Scroller className="scroll" label="Process table, scrollable">
        <StepsTable story={story} highlighted={highlighted} hasEvidence />
      </Scroller>
      <p className="small muted process-note">
        {story.rows[4].light === "lit" && story.rows[3].light === "lit"
          ? "The message was stored and delivered despite a broker failure."
          : "The table is complete once the message is stored and delivered despite a broker failure."}
      </p>
    </Card>
  );
}

interface StepsTableProps {
  readonly story: BoardView;
  /** Number of the step to highlight; null if there is none. */
  readonly highlighted: number | null;
  /** Whether each step has a button that shows its evidence. */
  readonly hasEvidence: boolean;
}

export function StepsTable(props: StepsTableProps) {
  return (
    <table className="process-table">
      <thead>
        <tr>
          <th scope="col">Step</th>
          <th scope="col">Action</th>
          <th scope="col">Message state</th>
          <th scope="col">Broker status</th>
          <th scope="col">Result</th>
          {props.hasEvidence ? <th scope="col">Evidence</th> : null}
        </tr>
      </thead>
      <tbody>
        {props.story.rows.map((row) => (
          <TableRow key={row.step} row={row} {...props} />
        ))}
      </tbody>
    </table>
  );
}

function TableRow({ row, highlighted, hasEvidence, story }: StepsTableProps & { readonly row: Row }) {
  const [open, setOpen] = useState(false);
  const done = row.light !== "dark";
  return (
    <>
      <tr
        id={`row-${row.step}`}
        className={`is-${row.light} ${highlighted === row.step ? "is-highlighted" : ""}`}
        data-row={row.step}
        data-light={row.light}
      >
        <th scope="row">
          <span className="step">{row.step}</span>
        </th>
        <td data-label="Action">{row.action}</td>
        <td data-label="Message state">{done ? row.message : <Dash />}</td>
        <td data-label="Broker status">{done ? row.brokers : <Dash />}</td>
        <td data-label="Result">{done ? row.result : <Dash />}</td>
        {hasEvidence ? (
          <td data-label="Evidence">
            {done ? (
              <button type="button" className="quiet" aria-expanded={open} onClick={() => setOpen(!open)}>
                {open ? "Hide" : "Show"}
                <span className="visually-hidden"> the evidence of step {row.step}</span>
              </button>
            ) : (
              <Dash />
            )}
          </td>
        ) : null}
      </tr>
      {open && done ? (
        <tr className="evidence-row">
          <td colSpan={6}>
            <dl className="evidence">
              {row.evidence.map((each) => (
                <div key={each.label}>
                  <dt>{each.label}</dt>
                  <dd>{each.value}</dd>
                </div>
              ))}
              {row.seq === 0 ? null : (
                <div>
                  <dt>Event</dt>
                  <dd>
                    <a href={`#event-${row.seq}`}>#{row.seq}</a>
                  </dd>
                </div>
              )}
            </dl>
            {row.step === 5 && story.rows[4].light === "lit" ? (
              <p className="small muted">The broker must start, and fetch what it missed.</p>
            ) : null}
          </td>
        </tr>
      ) : null}
    </>
  );
}

function Dash() {
  return <span className="muted">–</span>;
}

export function StatusTracker({ story }: { story: BoardView }) {
  return (
    <Card title="Status tracker">
      <Scroller className="scroll" label="Status tracker, scrollable">
        <table className="tracker">
          <thead>
            <tr>
              <th scope="col">Variable</th>
              {story.tracker.map((each) => (
                <th key={each.when} scope="col">
                  {each.when}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            <tr>
              <th scope="row">Message state</th>
              {story.tracker.map((each) => (
                <td key={each.when} className={`is-${each.light}`} data-tracked={each.when}>
                  {each.light === "dark" ? <Expected text={each.expectedMessage} /> : each.message}
                </td>
              ))}
            </tr>
            <tr>
              <th scope="row">Broker status</th>
              {story.tracker.map((each) => (
                <td key={each.when} className={`is-${each.brokersLight}`} data-tracked-brokers={each.when}>
                  {each.brokersLight === "dark" ? <Expected text={each.expectedBrokers} /> : each.brokers}
                </td>
              ))}
            </tr>
          </tbody>
        </table>
      </Scroller>
    </Card>
  );
}

function Expected({ text }: { text: string }) {
  return <span className="expected">expected: {text.toLowerCase()}</span>;
}
