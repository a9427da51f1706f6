/** How long a command waits for its device: by default, and at most. */

export const TIMEOUT_MS = 10_000;
export const TIMEOUT_MS_MAX = 600_000;
