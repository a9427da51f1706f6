/** Logging in and out. */
import { useState } from "preact/hooks";
import { submitTo } from "../../action.ts";
import { Input } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { ApiError, ask, store } from "../../store.ts";

const HINT =
  "Enter your name and password, or leave the name empty and enter a token. An admin creates them under Setup, or with `tardi user add`.";

/** The key under which a wall screen's browser stores its token. */
export const SCREEN_TOKEN_KEY = "tardigrade-screen-token";

export function Who({ name, role }: { readonly name: string; readonly role: string }) {
  const logOut = (): void => {
    localStorage.removeItem(SCREEN_TOKEN_KEY);
    ask("api/session", { method: "DELETE" }).finally(() => store.lostLogin());
  };
  return (
    <span class="who">
      <span>
        {name} ({role})
      </span>{" "}
      <button type="button" onClick={logOut}>
        Log out
      </button>
    </span>
  );
}

export function Login({ hint = HINT, open = () => store.open() }) {
  const [status, setStatus] = useState("");
  const logIn = async (form: HTMLFormElement): Promise<void> => {
    const fields = new FormData(form);
    const text = (name: string): string => String(fields.get(name) ?? "");
    const body =
      text("user") === "" ? { token: text("secret") } : { user: text("user"), password: text("secret") };
    try {
      await ask("api/session", { method: "POST", body });
      await open();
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
