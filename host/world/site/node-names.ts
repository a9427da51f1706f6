/** The name of a simulated site's node by its number, which counts from 1. */
export function nameOf(gateway: number): string {
  return `gateway-${gateway}`;
}
