import { concatBytes } from "../../core/base/bytes.js";
import { withEnd } from "./input-encoding.js";

const TAB = 9;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const SPACE = 32;

/**
 * Yields the input with LF as its line end if it is text whose lines end with CR alone, as some
 * spreadsheets on macOS write it. This is the case if its first `maxBytes` bytes contain a CR, but no
 * LF or other control character. Yields any other input unchanged, because values may be binary.
 */
export async function* withLineFeeds(
  input: AsyncIterable<Uint8Array>,
  maxBytes: number,
  onNote: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  const held: Uint8Array[] = [];
  let heldBytes = 0;
  let convert: ((bytes: Uint8Array) => Uint8Array) | null = null;
  for await (const chunk of withEnd(input)) {
    if (convert !== null) {
      if (chunk !== null) yield convert(chunk);
      continue;
    }
    // The byte after the limit shows whether a CR at the limit is part of CR LF.
    const isOther = chunk?.subarray(0, maxBytes + 1 - heldBytes).some(isOtherControl) ?? false;
    if (chunk !== null) held.push(chunk);
    heldBytes += chunk?.length ?? 0;
    if (chunk !== null && !isOther && heldBytes <= maxBytes) continue;
    const start = concatBytes(held.splice(0));
    const usesCarriageReturns = !isOther && start.subarray(0, maxBytes).includes(CARRIAGE_RETURN);
    if (usesCarriageReturns) onNote("The input's lines end with CR.");
    convert = usesCarriageReturns ? lineEndConverter() : (bytes) => bytes;
    yield convert(start);
  }
}

function isOtherControl(byte: number): boolean {
  return byte < SPACE && byte !== TAB && byte !== CARRIAGE_RETURN;
}

/** Returns a function that replaces CR and CR LF with LF in consecutive chunks. */
function lineEndConverter(): (bytes: Uint8Array) => Uint8Array {
  let previous = 0;
  return (bytes) => {
    const converted = new Uint8Array(bytes.length);
    let length = 0;
    for (const byte of bytes) {
      if (byte !== LINE_FEED || previous !== CARRIAGE_RETURN)
        converted[length++] = byte === CARRIAGE_RETURN ? LINE_FEED : byte;
      previous = byte;
    }
    return converted.subarray(0, length);
  };
}
