/** Replaces startup-login.ts in a browser tab, whose controllers do not log in, to keep its worker small. */
export class StartupLogin {
  onMetadata(): void {}

  find(): null {
    return null;
  }
}
