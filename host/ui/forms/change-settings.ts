/** Sends a change of the settings, and asks first if the gateway says that it would switch or remove something. */
import { questionIn } from "../../model/settings-question.ts";
import { ask } from "../store.ts";

/** Returns undefined if the person declines. */
export async function changeSettings<Answer>(
  path: string,
  method: string,
  body: object,
): Promise<Answer | undefined> {
  try {
    return await ask<Answer>(path, { method, body });
  } catch (error) {
    const question = questionIn(error);
    if (question === undefined) throw error;
    if (!confirm(`${question}\n\nMake this change?`)) return undefined;
    return ask<Answer>(path, { method, body: { ...body, isConfirmed: true } });
  }
}
