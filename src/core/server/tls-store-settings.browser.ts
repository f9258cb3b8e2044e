/** Replaces tls-store-settings.ts in a browser tab, to keep its worker small. */
export class TlsStoreSettings {
  constructor() {
    throw new Error("A cluster in a browser tab has only plaintext listeners.");
  }
}
