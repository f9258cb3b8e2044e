import type { CSSProperties } from "react";
import { colourClass } from "../../../console/web/ui/theme";
import type { Box, Picture, Tile, Wire } from "../../story/pictures/picture";
import { brokerShape, Icon } from "../parts/icons";

const TAG_ICONS = { good: "check", bad: "cross", held: "lock" } as const;

const classOf = (colour: number | undefined): string => (colour === undefined ? "" : colourClass(colour));

/** Draws a chapter's own picture. `frame` labels the demonstration of a wrong answer, and is "" otherwise. */
export function PictureView({ picture, frame }: { picture: Picture; frame: string }) {
  const { title, top, wires, bottom, caption, hasWiredTiles } = picture;
  return (
    <figure className={`picture ${frame === "" ? "" : "is-aside"}`}>
      {frame === "" ? null : <p className="frame-tag">{frame}</p>}
      <p className="muted">{title}</p>
      <Boxes boxes={top} className={hasWiredTiles ? "is-level" : ""} />
      <div className="wires" aria-hidden="true">
        {wires.map((wire) => (
          <WireView key={`${wire.from} ${wire.to}`} wire={wire} />
        ))}
      </div>
      <Boxes boxes={bottom} className={`is-bottom ${bottom.length === 1 && bottom[0].slots <= 3 ? "is-level" : ""}`} />
      {caption === "" ? null : <figcaption>{caption}</figcaption>}
    </figure>
  );
}

function Boxes({ boxes, className }: { boxes: readonly Box[]; className: string }) {
  return (
    <div className={`boxes ${className}`}>
      {boxes.map((box) => (
        <BoxView key={box.name} box={box} />
      ))}
    </div>
  );
}

function BoxView({ box: { name, note, icon, colour, state = "", tiles, slots, line } }: { box: Box }) {
  const lineAt = line === undefined ? -1 : Math.min(line.after, slots - 1);
  return (
    <div className={`box ${classOf(colour)} ${state === "" ? "" : `is-${state}`}`} data-box={name}>
      <p className="box-head" data-thing={icon === "cloud" ? "store" : undefined}>
        <Icon name={icon === "broker" ? brokerShape(colour ?? 0) : icon} />
        <b>{name}</b> <span>{note}</span>
      </p>
      {slots === 0 ? null : (
        <ol className={line === undefined ? "" : "has-line"} style={{ "--slots": slots } as CSSProperties}>
          {tiles.length === 0 ? <li className="muted">nothing</li> : null}
          {tiles.map((tile, at) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: tiles never move
            <li key={at}>
              {at === lineAt ? (
                <span className={line?.after === at ? "limit" : "limit is-after"}>
                  <b>{line?.label}</b>
                </span>
              ) : null}
              <TileView tile={tile} />
            </li>
          ))}
        </ol>
      )}
    </div>
  );
}

function TileView({ tile: { offset = null, text, look = "solid", tags = [] } }: { tile: Tile }) {
  return (
    <>
      <span className={`tile is-${look}`}>
        {offset === null ? null : <i>{offset}</i>} <span>{text}</span>
      </span>
      {tags.map(({ text, tone }) => (
        <span key={text} className={`label is-${tone}`}>
          {" "}
          {tone === "plain" ? null : <Icon name={TAG_ICONS[tone]} />}
          {text}
        </span>
      ))}
    </>
  );
}

function WireView({ wire: { from, to, label, colour, isBroken, isUpwards } }: { wire: Wire }) {
  return (
    <div
      className={`arrow ${classOf(colour)} ${isBroken ? "is-broken" : ""} ${isUpwards ? "is-upwards" : ""}`}
      style={{ "--from": from, "--to": to } as CSSProperties}
    >
      <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        <path d={`M${from} 0V.1C${from} .7 ${to} .3 ${to} .9V1`} />
      </svg>
      {label === "" ? null : <span>{label}</span>}
    </div>
  );
}
