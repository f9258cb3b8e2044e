import type { SentMessage } from "../../story/play";
import { type StoreState, storeFacts } from "../../story/remote-store";
import type { Story } from "../../story/story";
import { Icon } from "../parts/icons";

interface StoreProps {
  readonly story: Story;
  readonly messages: readonly SentMessage[];
}

function positionText({ store }: Story): string {
  return store?.position == null ? "no position yet" : `kitchen at offset ${store.position}`;
}

/** Returns the text in place of a message that the store lacks, or null if the store has it. */
function absenceOf({ offset, isLost }: SentMessage, { store }: Story): string | null {
  if (offset !== null && offset < (store?.end ?? 0)) return null;
  return isLost ? "missing" : "not yet";
}

/** Draws the remote store in row `place` of the cast, like a broker with its log. */
export function StoreLane({ story, messages, place }: StoreProps & { readonly place: number }) {
  return (
    <div
      className="broker is-store"
      style={{ "--row": place } as React.CSSProperties}
      data-thing="store"
      aria-hidden="true"
    >
      <Icon name="cloud" />
      <div className="id">
        <div className="who">Remote store</div>
        <div className="job">{positionText(story)}</div>
      </div>
      <div className="broker-logs">
        <div className={messages.length === 0 ? "log is-none" : "log"}>
          {messages.length === 0 ? "nothing uploaded yet" : null}
          {messages.map((message, index) => {
            const absence = absenceOf(message, story);
            return (
              <span key={message.run} className="cell" style={{ "--at": index + 1 } as React.CSSProperties}>
                <span className={absence === null ? "tile" : "tile free"}>
                  <i>{message.offset ?? index}</i>
                  <span>{absence ?? message.value}</span>
                </span>
              </span>
            );
          })}
        </div>
      </div>
    </div>
  );
}

/** Describes the remote store in the cast's table for screen readers. */
export function StoreTableRow({ story, messages }: StoreProps) {
  const texts = messages.flatMap((each) =>
    each.offset === null ? [] : `${each.offset}: ${absenceOf(each, story) ?? each.value}`,
  );
  return (
    <tr>
      <td>Remote store</td>
      <td>{positionText(story)}</td>
      <td>{texts.join(", ") || "empty"}</td>
    </tr>
  );
}

/** Lists what the store has and lacks, and the upload delay. */
export function StoreFacts({ store }: { store: StoreState }) {
  return (
    <dl className="three">
      {storeFacts(store).map(([label, text]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}
