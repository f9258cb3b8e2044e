/** Returns the principals in the value of `super.users`. */
export function parseSuperUsers(text: string): string[] {
  return text
    .split(";")
    .map((user) => user.trim())
    .filter((user) => user !== "");
}
