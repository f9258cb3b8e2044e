/**
 * The panels that the first page can show instead of its stage. The first three explain what has
 * happened, and `lab` contains all controls.
 */
export type Panel = "steps" | "evidence" | "check" | "lab";

export const TABS: readonly { readonly id: Panel; readonly name: string }[] = [
  { id: "steps", name: "Steps" },
  { id: "evidence", name: "Evidence" },
  { id: "check", name: "Check yourself" },
];

/**
 * Maps element name patterns to the panels that contain those elements. If several panels contain
 * an element, the first is preferred.
 */
const ELEMENT_PANELS: readonly (readonly [RegExp, readonly Panel[]])[] = [
  [/^row-/, ["steps", "lab"]],
  [/^event-/, ["evidence"]],
  [/^journey$/, ["evidence", "lab"]],
  [/^quiz$/, ["check"]],
  [/^all-at-once$/, ["lab"]],
];

/**
 * Returns the panel that contains an element, or null if none does. Prefers the panel that is
 * already open.
 */
export function findPanelContaining(part: string, current: Panel | null): Panel | null {
  const [, panels = []] = ELEMENT_PANELS.find(([name]) => name.test(part)) ?? [];
  return current !== null && panels.includes(current) ? current : (panels[0] ?? null);
}
