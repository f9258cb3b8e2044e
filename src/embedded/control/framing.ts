// The control protocol's streams: lines of JSON, each of which may have bytes attached (docs/guide/control.md).

import { StringDecoder } from "node:string_decoder";

/** Maximum length of a line, in characters. A line of twice that length would exceed V8's limit for strings. */
const MAX_LINE_LENGTH = 256 * 1024 * 1024;
/** Maximum size of an attachment. Java's arrays end at twice that size. */
export const MAX_ATTACHED_BYTES: number = 1024 ** 3;
/** Number of characters that are kept of a rejected line. */
const START_LENGTH = 200;
const NEWLINE = 0x0a;
const ANNOUNCEMENT = /^#(\d{1,15})$/;

export interface Frame {
  /** The line; only its start if the frame has a `problem`. */
  readonly line: string;
  readonly attached?: Uint8Array | undefined;
  /** The limit that the frame exceeds, as a sentence. */
  readonly problem?: string;
}

/** Writes one line, after the bytes that are attached to it. */
export function writeFrame(output: NodeJS.WritableStream, line: string, attached?: Uint8Array): void {
  if (attached !== undefined) {
    output.write(`#${attached.length}\n`);
    output.write(attached);
  }
  output.write(`${line}\n`);
}

/** Splits the input into frames. Node's readline would also split at U+2028, which JSON allows within strings. */
export class FrameReader {
  private readonly maxLineLength: number;
  private readonly maxAttachedBytes: number;
  private readonly decoder = new StringDecoder();
  /** The start of a line whose end has not arrived; null if the line is too long and is being skipped. */
  private unfinished: string | null = "";
  /** The bytes for the next line; null if they are too many and are being skipped. */
  private attached: Uint8Array | null | undefined;
  /** Number of attached bytes that have not arrived. */
  private missingBytes = 0;

  constructor(maxLineLength: number = MAX_LINE_LENGTH, maxAttachedBytes: number = MAX_ATTACHED_BYTES) {
    this.maxLineLength = maxLineLength;
    this.maxAttachedBytes = maxAttachedBytes;
  }

  /** Returns the frames that the next part of the input completes, or makes too long. */
  push(chunk: Buffer): Frame[] {
    const frames: Frame[] = [];
    for (let at = 0; at < chunk.length;)
      at = this.missingBytes > 0 ? this.readAttached(chunk, at) : this.readLine(chunk, at, frames);
    return frames;
  }

  private readAttached(chunk: Buffer, at: number): number {
    const part = chunk.subarray(at, at + this.missingBytes);
    this.attached?.set(part, this.attached.length - this.missingBytes);
    this.missingBytes -= part.length;
    return at + part.length;
  }

  private readLine(chunk: Buffer, at: number, frames: Frame[]): number {
    const newline = chunk.indexOf(NEWLINE, at);
    const end = newline < 0 ? chunk.length : newline;
    const part = chunk.subarray(at, end);
    const text = newline < 0 ? this.decoder.write(part) : this.decoder.end(part);
    if (this.unfinished !== null) {
      this.unfinished += text;
      if (this.unfinished.length > this.maxLineLength) {
        frames.push(rejected(this.unfinished, `The line has more than ${this.maxLineLength} characters.`));
        this.unfinished = null;
      }
    }
    if (newline >= 0) this.endLine(frames);
    return end + 1;
  }

  private endLine(frames: Frame[]): void {
    const { unfinished: line, attached, maxAttachedBytes } = this;
    this.unfinished = "";
    this.attached = undefined;
    if (line === null) return;
    const announcement = ANNOUNCEMENT.exec(line);
    if (announcement !== null) {
      this.missingBytes = Number(announcement[1]);
      this.attached = this.missingBytes > maxAttachedBytes ? null : new Uint8Array(this.missingBytes);
    } else if (attached === null) frames.push(rejected(line, `More than ${maxAttachedBytes} bytes are attached.`));
    else frames.push({ line, attached });
  }
}

function rejected(line: string, problem: string): Frame {
  return { line: line.slice(0, START_LENGTH), problem };
}
