/**
 * A participant over HTTP with its own folder. Asked on standard input, it says the sum of what it committed.
 */
import { createServer } from "node:http";
import { folderStore, httpListener, participant } from "../../host/exports/transactions.ts";

const [folder = "", port] = process.argv.slice(2);
let sum = 0;
const commit = ({ data }: { readonly data: number }): void => {
  sum += data;
};
const endpoint = participant({
  store: await folderStore(folder),
  name: "sum",
  prepare: () => undefined,
  commit,
});
createServer(httpListener(endpoint)).listen(Number(port), "127.0.0.1", () => console.log('{"type":"ready"}'));
process.stdin
  .on("data", () => console.log(JSON.stringify({ type: "sum", sum })))
  .on("end", () => process.exit());
