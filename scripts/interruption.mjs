// Runs cleanups before a script exits on Ctrl-C, on SIGTERM, or because its npm process has exited.

const SIGNALS = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 };
const POLL_MS = 200;
const parent = process.ppid;
const cleanUps = [];
let watch = null;
let isEnding = false;

/** Returns whether the script is exiting, in which case no new work may start. */
export const isInterrupted = () => isEnding;

/**
 * Registers a cleanup. Cleanups run in the reverse order of their registration. Returns a function
 * that unregisters this cleanup.
 */
export function onInterruption(cleanUp) {
  if (cleanUps.length === 0) startListening();
  cleanUps.push(cleanUp);
  return () => {
    cleanUps.splice(cleanUps.indexOf(cleanUp), 1);
    if (cleanUps.length === 0 && !isEnding) stopListening();
  };
}

/** Terminates a child process. Resolves when the process has exited. */
export function endChild(child) {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once("close", resolve);
    child.kill("SIGTERM");
  });
}

function startListening() {
  for (const signal of Object.keys(SIGNALS)) process.on(signal, interrupt);
  if (process.env.npm_lifecycle_event === undefined) return;
  // npm signals only its shell, which exits without forwarding the signal, so poll for a change of
  // the parent process.
  watch = setInterval(() => {
    if (process.ppid !== parent) void interrupt("SIGTERM");
  }, POLL_MS);
  watch.unref();
}

function stopListening() {
  for (const signal of Object.keys(SIGNALS)) process.off(signal, interrupt);
  clearInterval(watch);
}

async function interrupt(signal) {
  if (isEnding) return;
  isEnding = true;
  for (const cleanUp of [...cleanUps].reverse()) {
    try {
      await cleanUp();
    } catch (error) {
      process.stderr.write(`${error.message}\n`);
    }
  }
  process.exit(128 + SIGNALS[signal]);
}
