/** Native libraries such as LMDB pass on the system's error numbers, which mean other things on Windows. */

const POSIX_ERRORS = {
  full: { ENOSPC: 28, EDQUOT: 122 },
  refused: { EPERM: 1, EACCES: 13, ENFILE: 23, EMFILE: 24, EROFS: 30 },
};
const WINDOWS_ERRORS = {
  full: { HANDLE_DISK_FULL: 39, DISK_FULL: 112, DISK_QUOTA_EXCEEDED: 1295 },
  refused: {
    TOO_MANY_OPEN_FILES: 4,
    ACCESS_DENIED: 5,
    WRITE_PROTECT: 19,
    SHARING_VIOLATION: 32,
    LOCK_VIOLATION: 33,
    USER_MAPPED_FILE: 1224,
  },
};

/** `full`: the disk has no space. `refused`: the system denies access to a file that may be intact. */
export function isSystemError(cause: unknown, kind: keyof typeof POSIX_ERRORS): boolean {
  const errors = process.platform === "win32" ? WINDOWS_ERRORS : POSIX_ERRORS;
  return Object.values(errors[kind]).includes((cause as { readonly code?: number }).code ?? 0);
}

/** Returns whether a full disk has caused the error, in the system's words or in ours. */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, cause } = error as NodeJS.ErrnoException;
  return code === "DISK_FULL" || code === "ENOSPC" || code === "EDQUOT" || isDiskFull(cause);
}
