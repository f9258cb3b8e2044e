export const COMPATIBILITY_LEVELS: readonly string[] = [
  "NONE",
  "BACKWARD",
  "BACKWARD_TRANSITIVE",
  "FORWARD",
  "FORWARD_TRANSITIVE",
  "FULL",
  "FULL_TRANSITIVE",
];

export const MISREADING_ADVICE = "Add a new field instead, or set the subject's compatibility to NONE to accept that.";
