import type { StepLog, View } from "./view.ts";

/** A text that users type. If a page takes it for HTML, it has an element that `INJECTED` finds. */
export const MARKUP = "<i data-odd>x";
export const INJECTED = "[data-odd]";

/** Returns the complaints that apply to every page. */
export function judgePage(view: Pick<View, "text" | "texts">, { requests }: StepLog): string[] {
  const [leak] =
    /.{0,60}(\bundefined\b|\bNaN\b|\[object \w+\]|Invalid Date|<!doctype|Something went wrong!).{0,60}/.exec(
      view.text,
    ) ?? [];
  return [
    ...(leak === undefined ? [] : [`The page shows “${leak}”.`]),
    ...(view.texts[INJECTED].length === 0 ? [] : ["The page has turned a user's text into HTML."]),
    ...requests
      .filter(({ status }) => status >= 500)
      .map(({ method, path, status }) => `${method} ${path} got status ${status}.`),
  ];
}
