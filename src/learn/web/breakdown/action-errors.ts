/** Errors from the most recent actions, keyed by the part of the page that shows them. */
export interface ActionErrors {
  readonly read: unknown;
  readonly run: unknown;
  readonly fault: unknown;
  readonly all: unknown;
}
