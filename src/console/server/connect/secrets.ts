// Kafka Connect returns configs in plain text, so the console must hide the secrets in them.

export const HIDDEN = "••••";

/** Matches names of configs whose whole value is secret. */
const SECRET_NAME =
  /pass|pwd|secret|token|credential|jaas|user[._-]?info|authorization|(api|access|account|private)key|(^|[._-])key($|[._-](?!converter|deserializer|serializer))/i;

/** Patterns of secrets within a string. The first group is the text before the secret. */
const EMBEDDED_SECRETS = [
  // Matches ?password=secret&…, ;Password={secret};… and "password": "secret".
  /((?:password|passwd|pwd|secret|token|signature|\bsig|(?:api|access|account|private)[_-]?key)(?:=|"\s*:\s*))(?:"(?:[^"\\]|\\.)*"|'[^']*'|\{(?:[^}]|\}\})*\}|[^&;\n]+)/gi,
  // Matches headers such as "Authorization: Bearer secret".
  /((?:authorization|api-key)"?\s*[:=]\s*"?)[^",\n]+/gi,
  // Matches URLs such as postgresql://user:secret@host.
  /(:\/\/[^\s:/@]*:)\S+(?=@)/g,
  // Matches Oracle URLs such as jdbc:oracle:thin:user/secret@host.
  /(jdbc:oracle:\w+:[^\s/@]+\/)\S+(?=@)/gi,
];

/** Returns a config's value with its secrets hidden, for display. */
export function shownConfigValue(name: string, value: string): string {
  return SECRET_NAME.test(name) ? HIDDEN : hideEmbeddedSecrets(value);
}

/** Hides credentials in addresses, connection strings and HTTP headers. */
export function hideEmbeddedSecrets(text: string): string {
  return EMBEDDED_SECRETS.reduce((shown, pattern) => shown.replace(pattern, `$1${HIDDEN}`), text);
}
