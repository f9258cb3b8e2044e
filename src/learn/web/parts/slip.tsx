import { useRef, useState } from "react";
import { useAction } from "../../../console/web/ui/act";
import { ErrorNote } from "../../../console/web/ui/parts";
import { saveFile } from "../../../console/web/ui/save-file";
import { brokerShape, Icon } from "./icons";
import { HEADING, type Receipt, receiptPicture, receiptText, summarizeReceipt } from "./receipt";

/** Renders the receipt, with buttons to save it as a picture or copy it as text. */
export function ReceiptCard({ receipt }: { receipt: Receipt }) {
  const [copied, setCopied] = useState(false);
  const slip = useRef<HTMLDivElement>(null);
  const { busy, error, act } = useAction();
  const savePicture = async (): Promise<void> => {
    if (slip.current !== null)
      saveFile("holdfast-kept-this.png", "image/png", await receiptPicture(slip.current, receipt));
  };
  const copyText = async (): Promise<void> => {
    await navigator.clipboard.writeText(await receiptText(receipt));
    setCopied(true);
  };
  return (
    <div>
      <div className="slip" ref={slip}>
        <div>{HEADING}</div>
        <p className="m">{receipt.value}</p>
        <dl>
          {receipt.lines.map(({ name, value: text, broker }) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>
                {broker === undefined ? null : <Icon name={brokerShape(broker)} />} {text}
              </dd>
            </div>
          ))}
        </dl>
        <div className="sum">
          {receipt.isSame ? <Icon name="check" /> : null} {summarizeReceipt(receipt)}
        </div>
      </div>
      <div className="share">
        <button type="button" className="quiet" disabled={busy} onClick={() => void act(savePicture)}>
          Save as picture
        </button>
        <button type="button" className="quiet" onClick={() => void act(copyText)}>
          <span aria-live="polite">{copied ? "Copied" : "Copy as text"}</span>
        </button>
      </div>
      <ErrorNote error={error} />
    </div>
  );
}
