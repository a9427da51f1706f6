/** The gateway's event stream: the browser reconnects it with Last-Event-ID, until the gateway refuses. */
export interface StreamListener {
  readonly open: () => void;
  /** An event as JSON. */
  readonly message: (data: string) => void;
  /** The browser tries again by itself. */
  readonly lost: () => void;
  /** It does not. */
  readonly closed: () => void;
}

const TYPES = [
  "device",
  "readings",
  "event",
  "log",
  "error",
  "shadow",
  "command",
  "removed",
  "alert",
] as const;

export function listen(url: string, listener: StreamListener): () => void {
  const source = new EventSource(url);
  source.addEventListener("open", () => listener.open());
  for (const type of TYPES) {
    source.addEventListener(type, (event) => {
      // The type `error` is also that of a lost connection, which has no data.
      const { data } = event as MessageEvent<string | undefined>;
      if (data !== undefined) listener.message(data);
    });
  }
  source.addEventListener("error", (event) => {
    if ((event as MessageEvent<string | undefined>).data !== undefined) return;
    if (source.readyState === EventSource.CLOSED) listener.closed();
    else listener.lost();
  });
  return () => source.close();
}
