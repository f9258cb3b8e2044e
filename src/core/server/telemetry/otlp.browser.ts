// Replaces otlp.ts in a browser tab, so that its worker does not contain the parser.

export class TooManyFieldsError extends Error {}

export function dataPoints(): never {
  throw new Error("No client in a browser tab pushes metrics.");
}
