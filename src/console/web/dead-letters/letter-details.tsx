import { originText } from "../../../admin/dead-letters/context";
import type { ShownLetter } from "../../dead-letter-shapes";
import { formatTimestamp } from "../../moment";
import { fullText, previewText } from "../messages/field-text";

export type Letter = Pick<ShownLetter, "record" | "context">;

/** Shows where a dead letter came from, why it failed, and its content. */
export function LetterDetails({ record: { key, value, timestamp }, context }: Letter) {
  const rows = {
    Origin: context && originText(context),
    "Given up by": context && [context.framework, context.consumer].filter(Boolean).join(", "),
    Time: formatTimestamp(timestamp),
    Error: context?.cause,
    Key: key && fullText(key),
    Value: value === null ? "null" : previewText(value, 600),
  };
  return (
    <div className="letter-details">
      <dl className="record-headers">
        {Object.entries(rows).map(([name, text]) =>
          text ? (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ) : null,
        )}
      </dl>
      {context?.stackTrace ? (
        <details>
          <summary>Stack trace</summary>
          <pre>{context.stackTrace}</pre>
        </details>
      ) : null}
    </div>
  );
}
