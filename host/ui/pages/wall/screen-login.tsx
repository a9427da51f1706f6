/**
 * Keeps a wall screen logged in. The browser stores a viewer's token, and logs in with it whenever its
 * session has ended. The token arrives in the link's fragment, so no log of addresses has it.
 */
import { useEffect, useState } from "preact/hooks";
import type { Session } from "../../../api/schemas.ts";
import { after } from "../../clock.ts";
import { setParams, useRoute } from "../../route.ts";
import { ApiError, ask, store } from "../../store.ts";
import { SCREEN_TOKEN_KEY } from "../login/login.tsx";

/** A refused token is tried again too, because the server's clock may have been wrong. */
const CHECK_MS = { usual: 2000, refused: 60_000 };
const REVOKED = "Its token is wrong, has expired or was revoked. Ask an admin for a new link.";
const TOO_STRONG = "Its token could change things. Use a token with the role viewer.";

/** `open` loads the page's data after a log-in. `refusal` says why the token does not work. */
export function useScreenLogin(open: () => Promise<void>) {
  const given = useRoute().params.get("token");
  const [token, setToken] = useState(given ?? localStorage.getItem(SCREEN_TOKEN_KEY));
  const [refusal, setRefusal] = useState<string>();
  useEffect(() => {
    if (given === null) return;
    setToken(given);
    setParams({ token: "" });
  }, [given]);
  useEffect(() => {
    if (token === null) return;
    let isShown = true;
    // The first log-in replaces the session of whoever has set the screen up.
    let isLoggedIn = false;
    const check = async (): Promise<void> => {
      if (!isShown) return;
      let refused: string | undefined;
      try {
        if (!isLoggedIn || store.session === undefined) {
          refused = await logIn(token);
          setRefusal(refused);
          isLoggedIn = refused === undefined;
          if (isLoggedIn) await open();
        }
      } catch {
        // The screen already says that the server does not answer.
      }
      after(refused ? CHECK_MS.refused : CHECK_MS.usual, () => void check());
    };
    void check();
    return () => {
      isShown = false;
    };
  }, [token]);
  return { hasToken: token !== null, refusal };
}

/** Resolves with the reason if the token is refused. */
async function logIn(token: string): Promise<string | undefined> {
  try {
    const { role, authentication } = await ask<Session>("api/session", {
      headers: { authorization: `Bearer ${token}` },
    });
    if (!authentication) return undefined;
    if (role !== "viewer") return TOO_STRONG;
    localStorage.setItem(SCREEN_TOKEN_KEY, token);
    store.session = await ask<Session>("api/session", { method: "POST", body: { token } });
    return undefined;
  } catch (error) {
    if (error instanceof ApiError && error.code === "UNAUTHORIZED") return REVOKED;
    throw error;
  }
}
