/** Logging in and out. */
import { useState } from "preact/hooks";
import type { Session } from "../../../api/schemas.ts";
import { submitTo, useAction } from "../../action.ts";
import { Failure, Input } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { ApiError, ask, store } from "../../store.ts";

const HINT =
  "Enter your name and password, or leave the name empty and enter a token. An admin creates them under Setup, or with `tardi user add`.";

/** The key under which a wall screen's browser stores its token. */
export const SCREEN_TOKEN_KEY = "tardigrade-screen-token";

export function Who({ name, role }: { readonly name: string; readonly role: string }) {
  const { run, failure, isBusy } = useAction();
  const logOut = async (): Promise<void> => {
    await ask("api/session", { method: "DELETE" }).catch((error: ApiError) => {
      // A session that has ended already needs no ending.
      if (error.code !== "UNAUTHORIZED") throw error;
    });
    localStorage.removeItem(SCREEN_TOKEN_KEY);
    // Only a new document is sure to hold nothing of this log-in. The address may name a device too.
    history.replaceState(null, "", "#/");
    location.reload();
  };
  return (
    <span class="who">
      <span>
        {name} ({role})
      </span>{" "}
      <button type="button" aria-busy={isBusy} onClick={() => run(logOut)}>
        Log out
      </button>
      <Failure text={failure && `You are still logged in. ${failure}`} />
    </span>
  );
}

/**
 * A page is kept for the same log-in with the same rights. A fleet server's session does not name its sites.
 */
function mayKeepPage({ name, role, tags }: Session): boolean {
  const { formerSession: former, fleet } = store;
  if (former === undefined) return true;
  return !fleet && former.name === name && former.role === role && former.tags?.join() === tags?.join();
}

export function Login({ hint = HINT, open = () => store.open() }) {
  const [status, setStatus] = useState("");
  const logIn = async (form: HTMLFormElement): Promise<void> => {
    const fields = new FormData(form);
    const text = (name: string): string => String(fields.get(name) ?? "");
    const body =
      text("user") === "" ? { token: text("secret") } : { user: text("user"), password: text("secret") };
    try {
      const session = await ask<Session>("api/session", { method: "POST", body });
      if (mayKeepPage(session)) await open();
      else location.reload();
    } catch (error) {
      setStatus(error instanceof ApiError ? error.message : String(error));
    }
  };
  return (
    <form class="login panel" onSubmit={submitTo(logIn)}>
      <h1>Log in</h1>
      <p>
        <Prose text={hint} />
      </p>
      <Input
        label="Name"
        name="user"
        autocomplete="username"
        autocapitalize="none"
        autocorrect="off"
        spellcheck={false}
      />
      <Input
        label="Password or token"
        name="secret"
        type="password"
        autocomplete="current-password"
        required
      />
      <button type="submit" class="primary">
        Log in
      </button>
      <p role="alert" class="status">
        {status}
      </p>
    </form>
  );
}
