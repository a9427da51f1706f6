/**
 * The oldest Node that runs this. Read by the Node that may be too old: no syntax here that came later than
 * modules did.
 */
const NODE_MIN = 26;

/** What to do about this Node; "" when it will do. */
export function nodeProblem(version: string): string {
  const isEnough = Number.parseInt(version, 10) >= NODE_MIN;
  return isEnough ? "" : `Install Node ${NODE_MIN} or later: nodejs.org, or your version manager.`;
}
