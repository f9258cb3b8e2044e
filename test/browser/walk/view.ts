// What `probe.js` reports about a page.

export interface Control {
  /** Position in the newest view's list. */
  readonly index: number;
  readonly kind: "link" | "button" | "fold" | "check" | "select" | "field";
  readonly label: string;
  /** The `type` of a field. */
  readonly type: string;
  readonly value: string;
  readonly options: readonly string[];
  /** Name of the dialog, card or bar that contains the control. */
  readonly part: string;
  /** The same for controls that look alike, such as a button in each row of a table. */
  readonly family: string;
  /** Whether the page highlights the control as the way forward. */
  readonly isMain: boolean;
  readonly isInDialog: boolean;
  /** Whether the control is in the header or the footer. */
  readonly isInFrame: boolean;
}

/** The dialog, card or bar around a button. */
export interface Part {
  readonly text: string;
  /** Values by label. */
  readonly fields: Readonly<Record<string, string>>;
  readonly alerts: readonly string[];
}

export interface View {
  readonly address: string;
  readonly heading: string;
  /** The visible text. */
  readonly text: string;
  /** Texts of the elements that match each requested selector. The cells of a row are joined by " | ". */
  readonly texts: Readonly<Record<string, readonly string[]>>;
  readonly controls: readonly Control[];
  /** The part around the first button of the latest step that pressed one; null if it has closed. */
  readonly pressedPart: Part | null;
  /** Text on the clipboard. */
  readonly copied: string;
}

/** A press of a button, with what the page showed at that moment. */
export interface Press {
  readonly label: string;
  readonly address: string;
  readonly heading: string;
  readonly part: Part | null;
}

export interface PageRequest {
  readonly method: string;
  readonly path: string;
  /** HTTP status; 0 if there is no response. */
  readonly status: number;
  /** Whether the walk has lost the request or its response. */
  readonly isLost: boolean;
}

/** What a page has done during a step. */
export interface StepLog {
  readonly requests: PageRequest[];
  readonly presses: Press[];
}

/** A delay holds all responses until the trouble ends. A loss hits one request, after `skips` others. */
export type Trouble =
  { readonly kind: "delay" } | { readonly kind: "lose-request" | "lose-response"; readonly skips: number };
