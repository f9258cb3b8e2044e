/**
 * An error for an unusable TLS setting. The message contains the setting's name and, unless it is
 * secret, its value.
 */
export class TlsSettingError extends Error {
  readonly setting: string;

  constructor(name: string, value: string | null, reason: string) {
    super(`${name}${value === null ? "" : `=${value}`}: ${reason}.`);
    this.name = "TlsSettingError";
    this.setting = name;
  }
}
