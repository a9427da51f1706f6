/** The consoles of the boards that `tardi dev` runs for one build. That is one board, or all boards of a group. */
import type { BuiltBoards } from "../../develop/rebuild.ts";
import { note, printError } from "../../terminal/output.ts";
import { BoardConsole } from "./board-console.ts";

export class DevConsoles {
  readonly all: readonly BoardConsole[];
  readonly #built: BuiltBoards;

  constructor(built: BuiltBoards, onLine?: (line: string) => void) {
    const { boards, group } = built;
    this.#built = built;
    this.all = boards.map(
      (board, at) => new BoardConsole(board, onLine, group && { group: group.name, number: at + 1 }),
    );
  }

  /** Switches the boards on. When all have sent their hello, `onRunning` gets words such as "a virtual board". */
  run(onRunning: (where: string) => void): void {
    const { boards, group } = this.#built;
    const title = boards[0]?.title ?? "";
    const where = group ? `the ${boards.length} boards of the group "${group.name}", each ${title},` : title;
    let silent = this.all.length;
    const onHello = (): void => {
      silent -= 1;
      if (silent === 0) onRunning(where);
    };
    for (const one of this.all)
      one.monitor.run(onHello).catch((error: Error) => {
        one.lastProblem = error.message;
        printError(error, false);
      });
  }

  /** Runs a typed command on all boards. In a group, a line such as `2 swap` goes only to the board with that number. */
  async command(line: string): Promise<void> {
    const [, number, rest = ""] = /^\s*(\d+)(?:\s+(.*))?$/.exec(line) ?? [];
    if (number === undefined || this.#built.group === undefined)
      return void (await Promise.all(this.all.map((one) => one.command(line))));
    const chosen = this.all[Number(number) - 1];
    if (chosen === undefined) note(`There is no board ${number}. The group has 1 to ${this.all.length}.`);
    await chosen?.command(rest);
  }

  close(): void {
    for (const { monitor } of this.all) monitor.close();
    this.#built.group?.close();
  }
}
