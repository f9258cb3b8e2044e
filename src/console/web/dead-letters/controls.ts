// The advice about dead letters names the options of `holdfast dlq`, for which the console has controls.

export const CONTROLS = {
  force: "Send even if sent before",
  overwrite: "Replace newer values of these keys",
  allowNewReaders: "Allow new readers",
  raw: "Send the text as it is",
  subject: "Subject of the schema",
  to: "To topic",
  headers: "Own headers",
  content: "Content from",
  origin: "the origin, without checking",
  "dead-letter": "the dead letter",
} as const;

const quoted = (control: keyof typeof CONTROLS): string => `“${CONTROLS[control]}”`;

const REPLACEMENTS: readonly (readonly [option: RegExp, text: string])[] = [
  [/--record with --force sends a dead letter/g, `If you open the dead letter, ${quoted("force")} sends it`],
  [/--force\b/g, quoted("force")],
  [/--overwrite\b/g, quoted("overwrite")],
  [/add --allow-new-readers/g, `select ${quoted("allowNewReaders")}`],
  [/--raw\b/g, quoted("raw")],
  [/--schema SUBJECT/g, quoted("subject")],
  [/--content origin/g, `${CONTROLS.content} ${quoted("origin")}`],
  [/--content dead-letter/g, `${CONTROLS.content} ${quoted("dead-letter")}`],
  [/(?<=choose |or )Content from/g, "content from"],
  [/\(--to\)/g, `under ${quoted("to")}`],
  [/--dlq-header (\w+=\S*[^\s.,)])/g, `\`$1\` under ${quoted("headers")}`],
  [/--dlq-header/g, quoted("headers")],
  [/with --record/g, "in the list"],
  [/--schema-registry URL/g, "a console that was started with `$&`"],
  // The console has no controls for these.
  [/--to [^\s,]+|--ledger-prefix( PREFIX)?/g, "`$&` on the command line"],
];

/** Returns advice with the console's controls in place of the command's options. */
export function withControls(advice: string): string {
  return REPLACEMENTS.reduce((text, [option, replacement]) => text.replace(option, replacement), advice);
}
