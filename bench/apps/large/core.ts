/** What the features of the large app share (../../firmware/large-app.ts). */
export type Listener = (payload: unknown) => void;
const listeners = new Map<string, Listener[]>();
export const commands = new Map<string, (text: string) => unknown>();

export function on(topic: string, listener: Listener): void {
  listeners.set(topic, [...(listeners.get(topic) ?? []), listener]);
}
export function emit(topic: string, payload: unknown): void {
  for (const listener of listeners.get(topic) ?? []) listener(payload);
}
export function clamp(value: number, low: number, high: number): number {
  return Math.min(high, Math.max(low, value));
}
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
export async function retry<T>(times: number, attempt: () => Promise<T>): Promise<T> {
  for (let turn = 1; ; turn++) {
    try {
      return await attempt();
    } catch (error) {
      if (turn >= times) throw error;
      await pause(10 * turn);
    }
  }
}
