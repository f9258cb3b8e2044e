/** Values of `error_code` in Confluent's API. The first three digits are the HTTP status. */
export const Code = {
  badRequest: 400,
  unauthenticated: 401,
  unknownPath: 404,
  wrongMethod: 405,
  requestTooLarge: 413,
  wrongMediaType: 415,
  missingBody: 422,
  internal: 500,
  busy: 503,
  denied: 40301,
  unknownSubject: 40401,
  unknownVersion: 40402,
  unknownSchema: 40403,
  subjectDeleted: 40404,
  subjectNotDeleted: 40405,
  versionDeleted: 40406,
  versionNotDeleted: 40407,
  noConfig: 40408,
  noMode: 40409,
  incompatible: 40901,
  resourceAssociated: 40903,
  subjectAssociated: 40904,
  noLiveVersion: 40907,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  invalidSubject: 42208,
  schemaTooLarge: 42209,
  contextNotEmpty: 42211,
  store: 50001,
  timeout: 50002,
} as const;

/** An error that becomes the response to a request. */
export class RegistryError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  get response(): RegistryResponse {
    const { code, message } = this;
    return { status: Number(String(code).slice(0, 3)), body: JSON.stringify({ error_code: code, message }) };
  }
}

/** Thrown if the topic cannot be reached now, but a retry may succeed. */
export class Unavailable extends RegistryError {
  constructor(reason: string) {
    super(Code.timeout, `The registry is unavailable: ${reason}. Try again.`);
  }
}

export interface RegistryResponse {
  readonly status: number;
  readonly body: string;
}
