import { type Ancestor, hasAdopted, readAncestor } from "./ancestors.ts";

const CHECK_INTERVAL_MS = 200;
/** Maximum number of ancestors to inspect. Real process chains are always shorter. */
const MAX_ANCESTORS = 12;

/**
 * Matches the command line of a package manager, which begins with the process's title or with the
 * file that Node runs.
 */
const PACKAGE_MANAGER = /^(\S*\s+)?(\S*[/\\])?(npm|npx|pnpm|pnpx|yarn|yarnpkg|bun|bunx)(-cli)?(\.[cm]?js)?(\s|$)/;
/** Matches an `&` that starts a command in the background, but not `&&`, `2>&1` or `&>`. */
const BACKGROUND = /(^|[^&>])&(?![&>])/;
/** Matches a package script that only sets variables and runs this program. */
const THIS_PROGRAM = /^\s*(\w+=\S*\s+)*['"]?(\S*\/)?holdfast['"]?(\s|$)/;

/**
 * Watches the processes that started this program, and calls `onEnded` once, as soon as any of them
 * exits.
 */
export class Starter {
  private readonly onEnded: () => void;
  private readonly parent = process.ppid;
  private readonly script = process.env.npm_lifecycle_script ?? "";
  private timer: NodeJS.Timeout | null = null;

  constructor(onEnded: () => void) {
    this.onEnded = onEnded;
  }

  /**
   * Watches the package manager that runs this command. Its exit would otherwise go unnoticed,
   * because it forwards SIGTERM only to its shell, which does not pass the signal on, and SIGKILL
   * is never forwarded. A command that a script started in the background continues to run.
   */
  watchPackageManager(): void {
    const { npm_execpath: path, npm_lifecycle_event: event } = process.env;
    if (process.platform === "win32" || (path === undefined && event === undefined)) return;
    if (BACKGROUND.test(this.script)) return;
    const ancestors = this.ancestors();
    const manager = ancestors.findLastIndex(({ command }) => PACKAGE_MANAGER.test(command));
    if (manager >= 0) this.watch(ancestors.slice(0, manager + 1));
    // The package manager exited before this program could read its ancestors, and the current
    // parent has merely adopted this program.
    else if ((ancestors.length > 1 || THIS_PROGRAM.test(this.script)) && isOrphaned(ancestors)) this.end();
  }

  /**
   * Watches the parent process, even if it is not a package manager. Skips package managers and
   * shells that only run this command, except on Windows, where reading ancestors is expensive.
   */
  watchParent(): void {
    if (process.platform === "win32") {
      this.watch([this.unknownParent]);
      return;
    }
    const ancestors = this.ancestors();
    if (isOrphaned(ancestors)) this.end();
    else this.watch(ancestors);
  }

  /**
   * Watches the shell of a package script. Call this method when the cluster is ready. If the shell
   * still exists at that point, the script is running this program in the foreground.
   */
  watchScript(): void {
    const isWatched = process.env.npm_lifecycle_event !== undefined && process.platform !== "win32";
    if (!isWatched || this.timer !== null || this.parent === 1 || process.ppid !== this.parent) return;
    this.watch([this.unknownParent]);
  }

  /**
   * Returns a placeholder for the parent process that contains only its id, for use when the other
   * details are unknown or not needed.
   */
  private get unknownParent(): Ancestor {
    return { pid: this.parent, parent: 0, session: null, command: "" };
  }

  close(): void {
    if (this.timer !== null) clearInterval(this.timer);
  }

  /**
   * Returns the ancestors from the parent up to the first one that is not merely a launcher for its
   * child.
   */
  private ancestors(): Ancestor[] {
    const found: Ancestor[] = [];
    for (let pid = this.parent; pid > 0 && found.length < MAX_ANCESTORS;) {
      const next = readAncestor(pid);
      if (next === null) break;
      found.push(next);
      if (!this.isLauncher(next)) break;
      pid = next.parent;
    }
    return found;
  }

  private isLauncher({ command }: Ancestor): boolean {
    if (PACKAGE_MANAGER.test(command)) return true;
    if (this.script !== "" && /^\S+ (-\w+ )*-\w*c /.test(command) && command.includes(this.script)) return true;
    // This matches a shell that runs this program's command line, or the wrapper of a Node version
    // manager.
    const words = normalizeCommand(process.argv.slice(2).join(" "));
    return ["holdfast", "cli.cjs"].some((name) => `${normalizeCommand(command)} `.includes(` ${name}${words} `));
  }

  /**
   * Polls for the exit of any of these ancestors. When an ancestor exits, its child gets a new
   * parent, even while the ancestor is still a zombie.
   */
  private watch(ancestors: readonly Ancestor[]): void {
    this.close();
    this.timer = setInterval(() => {
      const isUnchanged = ancestors.every(({ pid }, index) =>
        index === 0 ? isOwnParent(pid) : isParent(pid, ancestors[index - 1].pid),
      );
      if (!isUnchanged) this.end();
    }, CHECK_INTERVAL_MS);
    this.timer.unref();
  }

  private end(): void {
    this.close();
    this.onEnded();
  }
}

/**
 * Removes quotation marks from a command line, and replaces command separators and path separators
 * with spaces.
 */
function normalizeCommand(command: string): string {
  return ` ${command.replaceAll(/['"]/g, "").replaceAll(/[/\\;&|()<>]/g, " ")}`.trimEnd();
}

/**
 * Returns whether one of these processes had already lost its original parent when the list was
 * read.
 */
function isOrphaned(ancestors: readonly Ancestor[]): boolean {
  const own = readAncestor(process.pid);
  if (own === null) return false;
  // Process id 0 means that the parent is outside the container.
  if (ancestors.length === 0) return process.ppid !== 0;
  return ancestors.some((each, index) => hasAdopted(each, index === 0 ? own : ancestors[index - 1]));
}

function isOwnParent(pid: number): boolean {
  // On Windows, `process.ppid` never changes.
  return process.platform === "win32" ? processExists(pid) : process.ppid === pid;
}

function isParent(pid: number, child: number): boolean {
  // On systems other than Linux, reading the parent requires `ps`, which is too expensive to run
  // repeatedly.
  return process.platform === "linux" ? readAncestor(child)?.parent === pid : processExists(pid);
}

function processExists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
