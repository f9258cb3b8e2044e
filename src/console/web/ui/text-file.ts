import { decodeTextFile } from "../../../core/config/file-text";

/** Returns the text of a file that the user chose. Throws an error that names the file if it is not valid text. */
export async function readTextFile(file: File): Promise<string> {
  try {
    return decodeTextFile(new Uint8Array(await file.arrayBuffer()));
  } catch (error) {
    throw new Error(`${file.name} cannot be read: ${(error as Error).message}.`, { cause: error });
  }
}
