/**
 * The reason why a request is rejected. The messages are the same as in Apache Kafka, because users
 * search for them.
 */
export class Rejection {
  readonly errorCode: number;
  readonly errorMessage: string;

  constructor(errorCode: number, errorMessage: string) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
