// Kafka Connect returns configs in plain text, so the console must hide the secrets in them.

export const HIDDEN = "••••";

/** Matches names that suggest a secret. All name patterns apply to lowercase words joined by dots. */
const SECRET_NAME =
  /(?<!by)pass(?!\.?thr|ive)|pwd|secret|token(?!iz)|credential|jaas|user\.?info|authorization|(api|access|account|private)key|key\.?file/;
/** Matches the word "key", which names a secret unless `RECORD_KEY_NAME` matches too. */
const KEY_NAME = /(^|\.)key($|\.)/;
/** Matches names that are about the keys of records or database rows. */
const RECORD_KEY_NAME =
  /(^|\.)((message|record|event|partition|row|document|format|schema|kafka)\.key($|\.)|key\.(converter|(de)?serializer|ignore|columns?|fields?|format|schema|subject|prefix|suffix|separator|delimiter|template|expression)($|\.))/;
/** Matches names of configs that say how or where to get a secret, instead of containing it. */
const ABOUT_SECRET_NAME =
  /\.(class|provider|source|strategy|mode|method|mechanism|algorithm|type|location|path|endpoint|endpoint\.url|ms|seconds)$/;

/** Matches a reference to a config provider, such as `${file:/run/db.properties:password}`. */
const REFERENCE = /^(["']?)\$\{[\w.-]+:[^}]*\}\1$/;

/** Patterns of secrets within a string. The first group is the text before the secret. */
const EMBEDDED_SECRETS = [
  // Matches ?password=secret&…, ;Password={secret};… and "password": "secret".
  /((?:password|passwd|pwd|secret|token|signature|\bsig|(?:api|access|account|private)[_-]?key)(?:=|"\s*:\s*))(?:"(?:[^"\\]|\\.)*"|'[^']*'|\{(?:[^}]|\}\})*\}|[^&;\n]+)/gi,
  // Matches headers such as "Authorization: Bearer secret".
  /((?:authorization|api-key)"?\s*[:=]\s*"?)[^",\n]+/gi,
  // Matches URLs such as postgresql://user:secret@host.
  /(:\/\/(?:\$\{[^}\s]*\}|(?!\$\{)[^\s:/@]*):)\S+(?=@)/g,
  // Matches Oracle URLs such as jdbc:oracle:thin:user/secret@host.
  /(jdbc:oracle:\w+:[^\s/@]+\/)\S+(?=@)/gi,
];

/**
 * Returns a config's value with its secrets hidden, for display. `passwords` names the configs that
 * the connector declares as passwords. Names count too, because many connectors declare secrets as
 * strings, and the configs of converters and clients are not declared at all.
 */
export function shownConfigValue(name: string, value: string, passwords: ReadonlySet<string>): string {
  if (value === "" || REFERENCE.test(value)) return value;
  const isSecret = passwords.has(name) || (suggestsSecret(name) && !/^(true|false)$/i.test(value));
  return isSecret ? HIDDEN : hideEmbeddedSecrets(value);
}

function suggestsSecret(name: string): boolean {
  const words = name
    .replace(/([a-z])([A-Z])/g, "$1.$2")
    .replace(/[_-]/g, ".")
    .toLowerCase();
  if (ABOUT_SECRET_NAME.test(words)) return false;
  if (SECRET_NAME.test(words)) return true;
  return KEY_NAME.test(words) && !RECORD_KEY_NAME.test(words);
}

/** Hides credentials in addresses, connection strings and HTTP headers. */
export function hideEmbeddedSecrets(text: string): string {
  const hide = (match: string, before: string): string =>
    REFERENCE.test(match.slice(before.length)) ? match : `${before}${HIDDEN}`;
  return EMBEDDED_SECRETS.reduce((shown, pattern) => shown.replace(pattern, hide), text);
}
