import type { Socket } from "node:net";

/** Sends prepared frames in rotation, with a limited number of them in flight. */
export class Feed {
  private readonly socket: Socket;
  private readonly frames: readonly Uint8Array[];
  private readonly maxInFlight: number;
  private sent = 0;
  private answered = 0;
  private total = 0;
  private burst: { resolve(): void; reject(error: Error): void } | null = null;
  private error: Error | null = null;

  /** `countResponses` returns how many responses the bytes complete. It throws if one is an error. */
  constructor(
    socket: Socket,
    frames: readonly Uint8Array[],
    maxInFlight: number,
    countResponses: (bytes: Buffer) => number,
  ) {
    this.socket = socket;
    this.frames = frames;
    this.maxInFlight = maxInFlight;
    socket.on("data", (bytes: Buffer) => {
      try {
        this.answered += countResponses(bytes);
        this.fill();
      } catch (error) {
        this.fail(error as Error);
      }
    });
    socket.on("error", (error) => this.fail(error));
    socket.on("close", () => this.fail(new Error("the benchmark's connection was closed")));
  }

  send(requests: number): Promise<void> {
    if (this.error !== null) return Promise.reject(this.error);
    this.total += requests;
    return new Promise((resolve, reject) => {
      this.burst = { resolve, reject };
      this.fill();
    });
  }

  private fill(): void {
    while (this.sent < this.total && this.sent - this.answered < this.maxInFlight) {
      this.socket.write(this.frames[this.sent++ % this.frames.length]);
    }
    if (this.answered === this.total) this.burst?.resolve();
  }

  private fail(error: Error): void {
    this.error ??= error;
    this.burst?.reject(this.error);
  }
}
