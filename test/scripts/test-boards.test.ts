/** The status page claims a board only for a test that starts one. */
import { expect, test } from "vitest";
import { boardsOf } from "../../scripts/reference/test-boards.ts";

test.each([
  ["test/peers/etcd-store.test.ts", []],
  ["test/host/library/pbft.test.ts", []],
  ["test/firmware/system/virtual-board.test.ts", ["virtual board"]],
  ["test/firmware/native/usb.test.ts", ["emulator"]],
  ["test/boards/front-end/language.test.ts", ["virtual board", "emulator"]],
])("%s runs on %j", (path, boards) => {
  expect(boardsOf(path)).toEqual(boards);
});
