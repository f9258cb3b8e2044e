/** Replaces login-network.ts in a browser tab, so that its worker does not contain the client's side of logins. */
export class LoginNetwork {
  constructor() {
    throw new Error("A cluster in a browser tab has only plaintext listeners.");
  }
}
