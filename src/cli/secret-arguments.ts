const SECRET = /^--password(=|$)|(password|secret|secret\.key|keystore\.key|jaas\.config)\s*=|:\/\/[^/@\s]*@/i;

/** Takes this process's arguments out of the process list, which every user can read, if one looks like a secret. */
export function hideSecretArguments(name: string, words: readonly string[]): void {
  // On Windows, the title is only that of the terminal's window.
  if (process.platform !== "win32" && words.some((word) => SECRET.test(word))) process.title = name;
}
