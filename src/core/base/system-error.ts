/**
 * A user-facing explanation of an operating system error. Each field is a sentence and omits the
 * error code.
 */
export interface ExplainedError {
  readonly problem: string;
  readonly remedy: string;
}

type Explainer = (path: string) => ExplainedError;

const notPermitted: Explainer = (path) => ({
  problem: `This user does not have permission to access ${path}`,
  remedy: "Give this user permission to read and write it (chown or chmod).",
});

const EXPLANATIONS: Readonly<Record<string, Explainer>> = {
  ENOSPC: (path) => ({
    problem: `The disk that holds ${path} is full`,
    remedy: "Free some space on it, or keep the data on another disk.",
  }),
  EDQUOT: (path) => ({
    problem: `This user's quota on the disk that holds ${path} is used up`,
    remedy: "Remove some of this user's files, or keep the data on another disk.",
  }),
  EROFS: (path) => ({
    problem: `The disk that holds ${path} is read-only`,
    remedy:
      "Mount it writable, or keep the data on another disk. After disk errors, Linux makes a disk read-only: see `dmesg`.",
  }),
  EACCES: notPermitted,
  EPERM: notPermitted,
  EIO: (path) => ({
    problem: `The disk that holds ${path} reports an error`,
    remedy: "Check it (`dmesg` lists such errors), and keep the data on another disk if it is failing.",
  }),
  EMFILE: (path) => ({
    problem: `Cannot open ${path} because this process has too many open files`,
    remedy: "Raise the limit (ulimit -n, LimitNOFILE in systemd, --ulimit nofile in Docker).",
  }),
  ENFILE: (path) => ({
    problem: `Cannot open ${path} because the system has too many open files`,
    remedy: "Stop other programs, or raise the system's limit (on Linux `sysctl fs.file-max`).",
  }),
  ENOMEM: (path) => ({
    problem: `Cannot access ${path} because the system is out of memory`,
    remedy: "Stop other programs, run fewer brokers, or give the machine or container more memory.",
  }),
};

/**
 * Returns a user-facing explanation of an error code, or null if the code does not indicate a
 * problem with the machine or its setup.
 */
export function explainSystemError(code: string | undefined, path: string): ExplainedError | null {
  return code !== undefined && Object.hasOwn(EXPLANATIONS, code) ? EXPLANATIONS[code](path) : null;
}

/** Returns whether an error of the system means that a disk is full, or a quota is used up. */
export function isOutOfSpace(error: unknown): boolean {
  return ["ENOSPC", "EDQUOT"].includes((error as { code?: string } | null)?.code ?? "");
}

/** Returns a description of a disk error: the problem, the system's own message, and the remedy. */
export function describeDiskError(error: { code: string; path: string; message: string }): string {
  const { code, path, message } = error;
  const explained = explainSystemError(code, path);
  const system = message.includes(code) ? message : `${code}: ${message}`;
  return explained === null
    ? `${path} cannot be used (${system}). Check that it exists and that this user may write to it.`
    : `${explained.problem} (${system}). ${explained.remedy}`;
}
