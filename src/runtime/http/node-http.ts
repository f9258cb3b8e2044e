/** Returns Node's HTTP module. Importing it would slow down every start, and fail in a browser tab. */
export function nodeHttp(): typeof import("node:http") {
  return process.getBuiltinModule("node:http");
}
