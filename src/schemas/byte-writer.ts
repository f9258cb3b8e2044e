import { writeUvarint } from "../core/base/bytes.ts";

const FIRST_BLOCK_BYTES = 256;
const MAX_BLOCK_BYTES = 64 * 1024;
const MAX_VARINT_BYTES = 10;
/** Length from which a call to Node's UTF-8 encoder is faster than copying ASCII in a loop. */
const NATIVE_TEXT_CHARS = 32;
/** Length from which making a view of some bytes to copy them is faster than a loop. */
const NATIVE_COPY_BYTES = 128;

export type LengthForm = "varint" | "zigzag";

/**
 * Writes one value after another into shared blocks of memory, so that neither a field nor a value
 * needs an allocation. Positions count from the start of the current value.
 */
export class ByteWriter {
  private memory = new ArrayBuffer(FIRST_BLOCK_BYTES);
  private block = Buffer.from(this.memory);
  private view = new DataView(this.memory);
  private start = 0;
  private at = 0;

  /** Number of bytes in the current value. */
  get length(): number {
    return this.at - this.start;
  }

  /** Returns the current value, whose bytes never change again, and begins the next. */
  take(): Uint8Array {
    const value = this.peek();
    this.start = this.at;
    return value;
  }

  /** Returns the current value, whose bytes are valid until the next change. */
  peek(): Uint8Array {
    return new Uint8Array(this.memory, this.start, this.length);
  }

  /** Discards all but the first `length` bytes of the current value. */
  rewind(length: number): void {
    this.at = this.start + length;
  }

  /** Returns whether all but the first `length` bytes of the current value are 0. */
  hasOnlyZerosAfter(length: number): boolean {
    for (let at = this.start + length; at < this.at; at++) if (this.block[at] !== 0) return false;
    return true;
  }

  byte(value: number): void {
    this.reserve(1);
    this.block[this.at++] = value;
  }

  bytes(value: Uint8Array): void {
    this.reserve(value.length);
    this.block.set(value, this.at);
    this.at += value.length;
  }

  /** Like `bytes`, for the `length` bytes of `source` that begin at `from`. */
  part(source: DataView, from: number, length: number): void {
    this.reserve(length);
    const { view, at } = this;
    this.at += length;
    if (length >= NATIVE_COPY_BYTES)
      this.block.set(new Uint8Array(source.buffer, source.byteOffset + from, length), at);
    else {
      let done = 0;
      for (; done + 4 <= length; done += 4) view.setInt32(at + done, source.getInt32(from + done, true), true);
      for (; done < length; done++) view.setUint8(at + done, source.getUint8(from + done));
    }
  }

  /** Writes a safe integer or a bigint with seven bits per byte. A negative value takes all 64 bits. */
  varint(value: number | bigint): void {
    this.reserve(MAX_VARINT_BYTES);
    const { block } = this;
    let rest: number;
    if (typeof value === "number" && value >= 0)
      for (rest = value; rest > 0xffff_ffff; rest = Math.floor(rest / 0x80)) block[this.at++] = rest | 0x80;
    else {
      let wide = BigInt.asUintN(64, BigInt(value));
      for (; wide > 0xffff_ffffn; wide >>= 7n) block[this.at++] = Number(wide & 0x7fn) | 0x80;
      rest = Number(wide);
    }
    this.at = writeUvarint(block, this.at, rest);
  }

  /** Like `varint`, with the sign in the lowest bit. */
  zigzag(value: number | bigint): void {
    if (typeof value === "number" && Math.abs(value) < 2 ** 52) this.varint(value < 0 ? -2 * value - 1 : 2 * value);
    else this.varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
  }

  /** Writes a signed or unsigned integer in four bytes, least significant first. */
  fixed32(value: number): void {
    this.reserve(4);
    this.view.setUint32(this.at, value, true);
    this.at += 4;
  }

  /** Like `fixed32`, in eight bytes. */
  fixed64(value: number | bigint): void {
    this.reserve(8);
    this.view.setBigUint64(this.at, BigInt(value), true);
    this.at += 8;
  }

  float(value: number): void {
    this.reserve(4);
    this.view.setFloat32(this.at, value, true);
    this.at += 4;
  }

  double(value: number): void {
    this.reserve(8);
    this.view.setFloat64(this.at, value, true);
    this.at += 8;
  }

  /** Writes a string as UTF-8, without its length. Half of a surrogate pair becomes U+FFFD. */
  text(value: string): void {
    const { length } = value;
    if (length < NATIVE_TEXT_CHARS) {
      this.reserve(length);
      const { block, at } = this;
      let copied = 0;
      for (; copied < length; copied++) {
        const code = value.charCodeAt(copied);
        if (code >= 0x80) break;
        block[at + copied] = code;
      }
      if (copied === length) {
        this.at += length;
        return;
      }
    }
    this.reserve(3 * length > MAX_BLOCK_BYTES / 8 ? Buffer.byteLength(value) : 3 * length);
    this.at += this.block.write(value, this.at);
  }

  /** Leaves room for the length of the bytes that follow. Returns the position to pass to `endSized`. */
  beginSized(): number {
    this.byte(0);
    return this.length;
  }

  /** Fills in the number of bytes since `beginSized`, as a `varint` or a `zigzag`. */
  endSized(position: number, form: LengthForm): void {
    const size = (this.length - position) * (form === "zigzag" ? 2 : 1);
    if (size >= 0x80) {
      const extra = Math.floor((31 - Math.clz32(size)) / 7);
      this.reserve(extra);
      this.block.copyWithin(this.start + position + extra, this.start + position, this.at);
      this.at += extra;
    }
    writeUvarint(this.block, this.start + position - 1, size);
  }

  private reserve(count: number): void {
    if (this.at + count > this.block.length) this.moveToNewBlock(count);
  }

  private moveToNewBlock(count: number): void {
    const { length } = this;
    const usual = Math.min(MAX_BLOCK_BYTES, 2 * this.block.length);
    const memory = new ArrayBuffer(Math.max(usual, 2 * length + count + FIRST_BLOCK_BYTES));
    const [block, view] = [Buffer.from(memory), new DataView(memory)];
    block.set(this.peek());
    this.memory = memory;
    this.block = block;
    this.view = view;
    this.start = 0;
    this.at = length;
  }
}
