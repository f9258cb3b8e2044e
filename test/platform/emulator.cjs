// Emulates Windows or macOS restrictions on Linux, so that tests can find code that would fail on
// those systems:
//
//   EMULATE=win32 NODE_OPTIONS="--require /path/to/test/platform/emulator.cjs" node --test test/embedded/*.test.ts
//
// - `process.platform` is the emulated system for the sources and bundles of this project, but not for
//   its scripts and dependencies. These files also find no /proc.
// - Both: names of partition directories that differ only in case are the same directory. A port is
//   free on 127.0.0.1 even if another program uses it on 0.0.0.0. Programs that only Linux
//   has, or that need other options elsewhere, are missing.
// - darwin: a socket's path has at most 103 bytes.
// - win32: a directory that is in use, or has an open file, cannot be renamed or deleted, and an
//   open file cannot be replaced. There is no user id. SIGSTOP and SIGCONT are unknown, and all other
//   signals kill the process. Processes that are not detached end with their parent, whose id never
//   changes. With EMULATE_SCANNER=1, a virus scanner holds files for a moment, so the first attempt
//   of each rename fails.
//
// Only files below the temporary folder of the first process are affected. With EMULATE_LOG=FILE,
// each emulated error is logged there.
const fs = require("node:fs");
const childProcess = require("node:child_process");
const net = require("node:net");
const os = require("node:os");
const { basename, dirname, join, sep } = require("node:path");
// Node's own modules must see the real platform when they load.
for (const name of ["tty", "readline", "http", "worker_threads"]) require(`node:${name}`);
const { syncBuiltinESMExports } = require("node:module");

const emulated = process.env.EMULATE;
const isWindows = emulated === "win32";
const bundles = join(dirname(dirname(__dirname)), "dist") + sep;
process.env.EMULATE_FILES ??= fs.realpathSync(os.tmpdir());
const temporary = process.env.EMULATE_FILES + sep;
const original = { ...fs };
const originalPromises = { ...fs.promises };

if (emulated === "win32" || emulated === "darwin") {
  emulatePlatform();
  emulateCase();
  emulatePorts();
  emulateLocks();
  emulatePrograms();
  if (isWindows) {
    emulateOpenFiles();
    emulateProcesses();
    emulatePipes();
  } else emulateSocketPaths();
  syncBuiltinESMExports();
} else if (emulated !== undefined) throw new Error(`EMULATE is ${emulated}, but must be win32 or darwin.`);

function emulatedError(code, syscall, path, target) {
  const message = `${code}: emulated ${emulated}, ${syscall} '${path}'${target === undefined ? "" : ` -> '${target}'`}`;
  if (process.env.EMULATE_LOG) original.appendFileSync(process.env.EMULATE_LOG, `${process.pid} ${message}\n`);
  return Object.assign(new Error(message), { code, syscall, path });
}

function emulatePlatform() {
  emulateProperty("platform", emulated);
  if (isWindows) emulateProperty("getuid", undefined);
}

function emulateProperty(name, value) {
  const real = process[name];
  const get = () => (isCompiledCaller(2) ? value : real);
  Object.defineProperty(process, name, { configurable: true, enumerable: true, get });
}

/**
 * Returns whether the function that is `calls` frames up the stack is in a source or bundle. Reads the
 * call sites directly, because source maps make formatting the stack expensive.
 */
function isCompiledCaller(calls) {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.prepareStackTrace = (_, sites) => sites;
  Error.stackTraceLimit = calls + 1;
  const { stack } = new Error();
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const file = stack[calls]?.getFileName() ?? "";
  return file.endsWith(".ts") || file.includes(bundles);
}

/**
 * Returns whether any process in `pids` has an open file or its working directory at or below
 * `path`.
 */
function isOpen(path, pids) {
  const isHere = (used) => used === path || used.startsWith(path + sep);
  return pids.some((pid) => {
    const open = namesIn(`/proc/${pid}/fd`).map((name) => `fd/${name}`);
    return ["cwd", ...open].some((link) => isHere(targetOf(`/proc/${pid}/${link}`)));
  });
}

function targetOf(link) {
  try {
    return original.readlinkSync(link);
  } catch {
    return ""; // The file was closed in the meantime.
  }
}

function namesIn(folder) {
  try {
    return original.readdirSync(folder);
  } catch {
    return []; // The folder does not exist, or belongs to another user.
  }
}

function allProcesses() {
  return namesIn("/proc").filter((name) => /^\d+$/.test(name));
}

/**
 * Emulates file locks. Windows and macOS open a file exclusively with a flag that Linux does not
 * have.
 */
function emulateLocks() {
  const exclusively = isWindows ? 0x10000000 : 0x20;
  const { openSync } = fs;
  fs.openSync = (path, flags, mode) => {
    if (typeof flags !== "number" || !(flags & exclusively)) return openSync(path, flags, mode);
    const real = join(original.realpathSync(dirname(path)), basename(path));
    // The owner writes its process id into the file.
    const owner = original.existsSync(real) ? original.readFileSync(real, "latin1").trim() : "";
    if (isOpen(real, ["self", owner])) throw emulatedError(isWindows ? "EBUSY" : "EAGAIN", "open", path);
    return openSync(path, flags & ~exclusively, mode);
  };
}

function emulatePrograms() {
  const missing = new Set(["mount", "script", "unshare", ...(isWindows ? ["ps"] : [])]);
  for (const name of ["spawn", "spawnSync", "execFileSync"]) {
    const start = childProcess[name];
    childProcess[name] = (file, ...rest) =>
      start(missing.has(file) ? `${file}, which ${emulated} lacks` : file, ...rest);
  }
}

function emulateOpenFiles() {
  const scanned = new Set();
  const failureOf = (from, to) => {
    if (!from.startsWith(temporary)) return null;
    if (process.env.EMULATE_SCANNER === "1" && !scanned.delete(from)) {
      scanned.add(from);
      return emulatedError("EPERM", "rename", from, to);
    }
    const isDirectory = original.statSync(from, { throwIfNoEntry: false })?.isDirectory() ?? false;
    return isOpen(isDirectory ? from : to, ["self"]) ? emulatedError("EPERM", "rename", from, to) : null;
  };
  const { renameSync, rename } = fs;
  fs.renameSync = (from, to) => {
    const error = failureOf(String(from), String(to));
    if (error !== null) throw error;
    renameSync(from, to);
  };
  fs.rename = (from, to, callback) => {
    const error = failureOf(String(from), String(to));
    if (error === null) rename(from, to, callback);
    else process.nextTick(callback, error);
  };
  fs.promises.rename = async (from, to) => {
    const error = failureOf(String(from), String(to));
    if (error !== null) throw error;
    await originalPromises.rename(from, to);
  };
  fs.promises.rm = async (path, options) => {
    // Wait as long as Node would. It retries after 100 ms, 200 ms and so on.
    for (let retry = 0; String(path).startsWith(temporary) && isOpen(String(path), allProcesses()); retry++) {
      if (retry >= (options?.maxRetries ?? 0)) throw emulatedError("EBUSY", "rm", path);
      await new Promise((resolve) => setTimeout(resolve, 100 * (retry + 1)));
    }
    await originalPromises.rm(path, options);
  };
}

function emulateProcesses() {
  const { kill } = childProcess.ChildProcess.prototype;
  const killProcess = process.kill;
  const toWindowsSignal = (signal) => {
    if (signal !== "SIGSTOP" && signal !== "SIGCONT") return signal === 0 ? 0 : "SIGKILL";
    throw Object.assign(new TypeError(`Unknown signal: ${signal}`), { code: "ERR_UNKNOWN_SIGNAL" });
  };
  childProcess.ChildProcess.prototype.kill = function (signal = "SIGTERM") {
    return kill.call(this, toWindowsSignal(signal));
  };
  process.kill = (pid, signal = "SIGTERM") => killProcess.call(process, pid, toWindowsSignal(signal));

  const job = "EMULATE_JOB";
  const { spawn } = childProcess;
  childProcess.spawn = (file, args, options) => {
    const given = (Array.isArray(args) ? options : args) ?? {};
    const { [job]: _, ...env } = given.env ?? process.env;
    if (!given.detached) env[job] = String(process.pid);
    // Linux divides a busy CPU among sessions, so each broker needs its own session, just as it
    // does without the emulator.
    return spawn(file, Array.isArray(args) ? args : [], { ...given, env, detached: true });
  };
  const { ppid: parent } = process;
  if (process.env[job] === String(parent)) {
    setInterval(() => {
      const [, current] = original.readFileSync("/proc/self/stat", "latin1").split(") ")[1].split(" ");
      if (Number(current) !== parent) killProcess.call(process, process.pid, "SIGKILL");
    }, 50).unref();
  }
  Object.defineProperty(process, "ppid", { configurable: true, enumerable: true, value: parent });
}

/** Emulates a named pipe with a socket, whose file must not outlive its server. */
function emulatePipes() {
  const fileOf = (path) =>
    typeof path === "string" && path.startsWith("\\\\.\\pipe\\") ? `${temporary}${path.slice(9)}.pipe` : path;
  const { listen } = net.Server.prototype;
  net.Server.prototype.listen = function (path, ...rest) {
    const file = fileOf(path);
    if (file !== path) original.rmSync(file, { force: true });
    return listen.call(this, file, ...rest);
  };
  const { connect } = net.Socket.prototype;
  net.Socket.prototype.connect = function (given, ...rest) {
    // `createConnection` passes an array that begins with the options.
    const options = Array.isArray(given) ? given[0] : given;
    if (options?.path !== undefined) options.path = fileOf(options.path);
    return connect.call(this, given, ...rest);
  };
}

function emulateSocketPaths() {
  const { listen } = net.Server.prototype;
  net.Server.prototype.listen = function (path, ...rest) {
    if (typeof path === "string" && Buffer.byteLength(path) > 103) {
      process.nextTick(() => this.emit("error", emulatedError("EINVAL", "listen", path)));
      return this;
    }
    return listen.call(this, path, ...rest);
  };
}

/**
 * Lets a server listen on 127.0.0.1 even if another server listens on 0.0.0.0 with the same port.
 */
function emulatePorts() {
  const { emit } = net.Server.prototype;
  net.Server.prototype.emit = function (event, error, ...rest) {
    const isShared = event === "error" && error?.code === "EADDRINUSE" && isOnlyOnAllAddresses(error);
    if (!isShared) return emit.call(this, event, error, ...rest);
    emulatedError("EADDRINUSE is ignored", "listen", `${error.address}:${error.port}`);
    return emit.call(this, "listening");
  };
}

function isOnlyOnAllAddresses({ address, port }) {
  if (address !== "127.0.0.1") return false;
  const end = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const listening = original
    .readFileSync("/proc/net/tcp", "latin1")
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, , state]) => local?.endsWith(end) && state === "0A")
    .map(([, local]) => local.slice(0, 8));
  return listening.length > 0 && listening.every((each) => each === "00000000");
}

/** Makes file name lookups case-insensitive, like file systems that preserve case but ignore it. */
function emulateCase() {
  const withExistingCase = (path) => {
    if (typeof path !== "string") return path;
    if (path.startsWith("/proc/") && isCompiledCaller(3)) return "/none";
    if (!path.startsWith(temporary)) return path;
    const match = /^(.*\/broker-\d+)\/([^/]+)(.*)$/.exec(path);
    if (match === null || original.existsSync(join(match[1], match[2]))) return path;
    const [, folder, name, rest] = match;
    const same = namesIn(folder).find((each) => each.toLowerCase() === name.toLowerCase());
    return same === undefined ? path : `${folder}/${same}${rest}`;
  };
  const names =
    "open openSync stat statSync existsSync mkdir mkdirSync readdir readdirSync readFile readFileSync readlinkSync writeFileSync unlink unlinkSync rmdir rmdirSync";
  for (const name of names.split(" ")) {
    const call = fs[name];
    fs[name] = (path, ...rest) => call(withExistingCase(path), ...rest);
  }
  for (const name of ["rename", "renameSync"]) {
    const call = fs[name];
    fs[name] = (from, to, ...rest) =>
      call(
        withExistingCase(from),
        withExistingCase(to) === withExistingCase(from) ? to : withExistingCase(to),
        ...rest,
      );
  }
}
