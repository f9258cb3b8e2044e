/**
 * Rewrites the commands in `text` to the form that the user must type. A package installed in a
 * project is not on the PATH, so its command must be run through npx.
 */
export function withCommandPrefix(text: string): string {
  if (process.env.npm_command !== "exec") return text;
  return text.replace(/(`|^ +|\| |&& )holdfast /gm, "$1npx --no-install holdfast ");
}
