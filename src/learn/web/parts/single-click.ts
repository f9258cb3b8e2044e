import type { MouseEvent } from "react";
import { isRepeatedInput } from "../../../console/web/changes/repeated-input";

/**
 * Drops the second click of a double click, and those of a held key, before they reach a control of the course. Its
 * buttons stay in place and change their meaning, so that click would take the next step unread. Controls that only
 * leaf through events have the attribute `data-repeats`.
 */
export function dropRepeatedClick(event: MouseEvent): void {
  if (!isRepeatedInput() || (event.target as Element).closest("a, button:not([data-repeats])") === null) return;
  event.preventDefault();
  event.stopPropagation();
}
