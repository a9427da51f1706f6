/**
 * The oldest Node that runs this. Read by the Node that may be too old: no syntax here that came later than
 * modules did.
 */
const NODE_MIN = [22, 18];

/** What to do about this Node; "" when it will do. */
export function nodeProblem(version: string): string {
  const parts = version.split(".").map(Number);
  const isEnough =
    Number(parts[0]) > Number(NODE_MIN[0]) ||
    (parts[0] === NODE_MIN[0] && Number(parts[1]) >= Number(NODE_MIN[1]));
  return isEnough ? "" : `Install Node ${NODE_MIN.join(".")} or later: nodejs.org, or your version manager.`;
}
