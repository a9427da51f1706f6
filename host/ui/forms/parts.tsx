/** What the views with forms share. */

import type { Changed } from "../../api/admin/schemas.ts";
import { useAction } from "../action.ts";
import { ONCE, useLoad } from "../answer.ts";
import { Failure, Input } from "../components/fields.tsx";
import { ask } from "../store.ts";
import type { Schema } from "./values.ts";

type Route = { readonly requestBody: { readonly content: Record<string, { readonly schema: Schema }> } };
type Description = { readonly paths: Record<string, Record<string, Route>> };
let description: Promise<Description> | undefined;

/** Returns the schema of a route's body from the gateway's OpenAPI description, once that has arrived. */
export function useBodySchema(method: "post" | "patch", path: string): Schema | undefined {
  const read = (): Promise<Description> => {
    description ??= ask<Description>("openapi.json").catch((error: unknown) => {
      description = undefined;
      throw error;
    });
    return description;
  };
  const { answer } = useLoad("openapi.json", read, { againMs: ONCE });
  return answer?.paths[`/${path}`]?.[method]?.requestBody.content["application/json"]?.schema;
}

/** A button that asks before it removes something. */
export function Remove({
  verb = "Remove",
  what,
  remove,
}: {
  readonly verb?: string;
  readonly what: string;
  readonly remove: () => Promise<unknown>;
}) {
  const { run, failure } = useAction();
  return (
    <>
      <button
        type="button"
        aria-label={`${verb} ${what}`}
        onClick={() => confirm(`${verb} ${what}?`) && run(remove)}
      >
        {verb}
      </button>
      <Failure text={failure} />
    </>
  );
}

export function savedText({ unconfirmed, warnings = [] }: Changed): string {
  const saved =
    unconfirmed.length === 0
      ? "The change is saved."
      : `The change is saved, but these nodes have not confirmed it yet: ${unconfirmed.join(", ")}.`;
  return [saved, ...warnings].join(" Warning: ");
}

export function Secret({ label, text }: { readonly label: string; readonly text: string }) {
  return (
    <Input
      class="secret"
      label={label}
      readOnly
      value={text}
      onFocus={({ currentTarget }) => currentTarget.select()}
    />
  );
}
