import { Command } from "commander";
import { Starter } from "../launch/starter.ts";

export function define(): Command {
  return new Command("control")
    .description("start and control clusters with JSON-RPC on standard input and output, for tests in any language")
    .addHelpText(
      "after",
      `
Examples:
  holdfast control    then send one request per line, such as these:

    {"jsonrpc":"2.0","id":1,"method":"start","params":{"topics":["orders"]}}
    {"jsonrpc":"2.0","id":2,"method":"advance","params":{"target":"cluster-1","days":8}}

The end of the input or of the calling process stops all clusters.
docs/guide/control.md lists the methods.`,
    )
    .action(serve);
}

async function serve(): Promise<void> {
  const { ControlSession } = await import("../../embedded/control/session.ts");
  const { FrameReader, writeFrame } = await import("../../embedded/control/framing.ts");
  const { forwardClientWarnings } = await import("../../embedded/lifecycle/client-warnings.ts");
  const { stdin, stdout, stderr } = process;
  forwardClientWarnings((line) => stderr.write(line));
  const session = new ControlSession((line, attached) => writeFrame(stdout, line, attached));
  const reader = new FrameReader();
  const receive = (chunk: Buffer): void => {
    for (const { line, attached, problem } of reader.push(chunk)) {
      if (problem === undefined) void session.receive(line, attached);
      else session.reject(line, problem);
    }
  };
  stdin.on("data", receive);
  await new Promise<unknown>((end) => {
    stdin.on("error", end).on("end", () => end(receive(Buffer.from("\n"))));
    // Other commands exit as soon as their reader is gone, but this one must stop its clusters.
    stdout.removeAllListeners("error").on("error", end);
    process.once("SIGTERM", end).once("SIGHUP", end);
    // The input does not end with the caller if a fork of the caller still holds the pipe.
    new Starter(() => end(null)).watchParent();
    // Ctrl-C also reaches the caller, which may still need the cluster for its cleanup or its debugger.
    process.on("SIGINT", stdin.isTTY ? end : () => undefined);
  });
  stdin.destroy();
  await session.close();
  // A wait whose caller is gone would otherwise keep the process alive until its timeout.
  setImmediate(() => stdout.write("", () => process.exit()));
}
