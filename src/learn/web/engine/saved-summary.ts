import { loadPreference, savePreference } from "../../../console/web/ui/keep";
import { isJson } from "../../../schemas/json-text";
import { type BoardView, readSummary, type Summary } from "../../story/summary";

const STORAGE_KEY = "board";

/** Returns a board without links to its events, which exist only in the page that saw them. */
export function withoutEvents({ stations, rows, tracker }: BoardView): BoardView {
  return {
    stations: stations.map((each) => ({ ...each, seq: 0 })),
    rows: rows.map((each) => ({ ...each, seq: 0 })),
    tracker,
  };
}

/** Keeps the summary of a finished story in this browser. */
export function saveSummary(summary: Summary): void {
  savePreference(STORAGE_KEY, JSON.stringify({ ...summary, ...withoutEvents(summary) }));
}

/** Returns the summary of the last finished story; null if there is none, or it is damaged. */
export function loadSummary(): Summary | null {
  const text = loadPreference(STORAGE_KEY) ?? "";
  return readSummary(isJson(text) ? JSON.parse(text) : null);
}
