import { type ChildProcess, spawn } from "node:child_process";
import type { Writable } from "node:stream";

/**
 * Kills the brokers and deletes temporary data when this process exits, even if it is killed. The
 * guardian is a shell in its own session that reads from a pipe and starts the cleanup when the
 * pipe closes. (Brokers cannot watch a pipe themselves, because a paused broker would not react.)
 *
 * Brokers need it because they are detached from the terminal. Otherwise Ctrl-C would stop them all at once, and none
 * could hand over its partitions. Each broker's process reports its id before it executes the broker, so none is
 * missed. Windows has neither such a shell nor signals, so brokers stay attached there and end with this process.
 */
export class Guardian {
  private readonly shell: ChildProcess | null;

  constructor() {
    // Without a POSIX shell, brokers that outlive this process are not found until the next
    // startup.
    this.shell = process.platform === "win32" ? null : startShell();
  }

  /**
   * Wraps a command so that its program is killed when this process exits. The program keeps the
   * pipe open until it has reported its own process id, because the cleanup would otherwise miss a
   * program that was just starting.
   */
  guard(file: string, args: readonly string[]): { file: string; args: readonly string[]; pipe: Writable | "ignore" } {
    const pipe = this.shell?.stdin ?? null;
    if (pipe === null || pipe.destroyed) return { file, args, pipe: "ignore" };
    return { file: "/bin/sh", args: ["-c", GUARDED_COMMAND, "sh", file, ...args], pipe };
  }

  /** Stops tracking a guarded program that has exited, because its process id may be reused. */
  forget(pid: number): void {
    this.send("-", String(pid));
  }

  /** Registers a process group, which gets SIGKILL. `forget` takes the negated id. */
  addProcessGroup(id: number): void {
    this.send("+", String(-id));
  }

  /** Registers the user's own program for cleanup. It gets SIGTERM instead of SIGKILL. */
  addUserProgram(pid: number): void {
    this.send("t", String(pid));
  }

  /** Registers a directory to delete during cleanup, including its contents. */
  removeDirectory(path: string): void {
    this.send("d", path);
  }

  removeFile(path: string): void {
    this.send("f", path);
  }

  /**
   * Registers a file to delete during cleanup. Other programs may replace the file, so it is
   * deleted only if it still contains `text`.
   */
  removeFileWith(text: string, path: string): void {
    this.send("w", `${text} ${path}`);
  }

  /** Stops the guardian without running the cleanup, because everything is already cleaned up. */
  close(): void {
    this.send("x", "");
    this.shell?.stdin?.end();
  }

  private send(command: string, value: string): void {
    // A path that contains a newline would break the protocol, so it is left for the next startup
    // to delete.
    if (this.shell?.stdin?.writable && !value.includes("\n")) this.shell.stdin.write(`${command} ${value}\n`);
  }
}

/** SIGPIPE is ignored, so that brokers can start even if somebody killed the guardian. */
const GUARDED_COMMAND = `trap '' PIPE; echo "+ $$" >&3; exec "$@" 3>&-`;

/**
 * The guardian's shell script. It keeps process ids in a space-separated list, and paths in a
 * newline-separated list. A killed process may still write for a moment, so the script deletes
 * directories repeatedly until they are gone.
 */
const GUARDIAN_SCRIPT = `trap '' INT TERM HUP
pids=' '; terms=''; nl='
'
drop() { case "$pids" in *" $1 "*) pids="\${pids%%" $1 "*} \${pids#*" $1 "}" ;; esac; }
paths=''
while IFS= read -r line; do
  value=\${line#? }
  case "$line" in
    '+ '*) pids="$pids$value " ;;
    '- '*) drop "$value"; [ "$terms" = "$value" ] && terms='' ;;
    't '*) terms=$value ;;
    'x '*) pids=' '; terms=''; paths='' ;;
    *) paths="$paths$line$nl" ;;
  esac
done
for pid in $terms; do kill "$pid" 2>/dev/null; done
for pid in $pids; do kill -9 "$pid" 2>/dev/null; done
printf %s "$paths" | while IFS= read -r line; do
  path=\${line#? }
  case "$line" in
    'f '*) rm -f "$path" ;;
    'w '*) text=\${path%% *}; path=\${path#* }; case "$(cat "$path" 2>/dev/null)" in *"$text"*) rm -f "$path" ;; esac ;;
    'd '*) for i in 1 2 3 4 5 6 7 8 9 10; do rm -rf "$path" 2>/dev/null; [ -e "$path" ] || break; sleep 0.1; done ;;
  esac
done`;

function startShell(): ChildProcess {
  const shell = spawn("/bin/sh", ["-c", GUARDIAN_SCRIPT], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
    cwd: "/",
  });
  shell.unref();
  const stdin = shell.stdin as (typeof shell)["stdin"] & { unref?: () => void };
  stdin?.unref?.();
  // EPIPE means that somebody killed the shell. From then on, the brokers are only stopped by a
  // normal shutdown.
  stdin?.on("error", () => undefined);
  return shell;
}
