import { loadPreference, savePreference } from "../../../console/web/ui/keep";
import { isJson } from "../../../schemas/json-text";
import { Board } from "../../story/board";

export type BoardView = Pick<Board, "stations" | "rows" | "tracker">;

/** Returns a board without links to its events, which exist only in the page that saw them. */
export function withoutEvents({ stations, rows, tracker }: BoardView): BoardView {
  return {
    stations: stations.map((each) => ({ ...each, seq: 0 })),
    rows: rows.map((each) => ({ ...each, seq: 0 })),
    tracker,
  };
}

/** Keeps the board of a finished story in this browser. */
export function saveBoard(board: BoardView): void {
  savePreference("board", JSON.stringify(board));
}

/** Returns the board of the last finished story; null if there is none, or another release has stored it differently. */
export function loadBoard(): BoardView | null {
  const text = loadPreference("board") ?? "";
  const saved: unknown = isJson(text) ? JSON.parse(text) : null;
  return hasShape(saved, new Board()) ? (saved as BoardView) : null;
}

function hasShape(value: unknown, model: unknown): boolean {
  if (value === null || typeof value !== typeof model) return false;
  return (
    typeof model !== "object" ||
    Object.entries(model ?? {}).every(([name, part]) => hasShape(Object(value)[name], part))
  );
}
