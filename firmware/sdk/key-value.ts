/** Strings and bytes in flash, by key. */
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { Text } from "./text-buffer";

/**
 * The board's key-value storage in flash. It needs the capability `storage`, and keeps its contents over
 * updates and power cuts. A key has 1 to 32 bytes, and a value up to 512. All entries together can have
 * 24 KB, and each counts 9 bytes more than its key and value. A C program's flash may hold less. All Storage objects share the same entries.
 * Every call can fail with -ARGUMENT, -CAPABILITY_DENIED or -NOT_SUPPORTED.
 */
export class Storage {
  /**
   * Stores the first `count` of `bytes`. When it returns 0, the value is in flash. A power cut before that
   * leaves either the old value or the new one. It can fail with -STORAGE_FULL, with -STORAGE_WEAR if the app
   * writes more than 330 KB a day, or with -JOURNAL_FAILED if the flash is worn out.
   */
  setBytes(key: Text, bytes: StaticArray<u8>, count: i32): i32 {
    if (<u32>count > <u32>bytes.length) return -ARGUMENT;
    return tardi.value_write(addressOf(key), key.length, changetype<usize>(bytes), count);
  }
  /** Works like `setBytes`, for a string. */
  setText(key: Text, value: Text): i32 {
    return this.setBytes(key, value.bytes, value.length);
  }
  /** Copies a value into `into`. Returns its length, -KEY_MISSING, or -ARGUMENT if `into` is too short. */
  getBytes(key: Text, into: StaticArray<u8>): i32 {
    return tardi.value_read(addressOf(key), key.length, changetype<usize>(into), into.length);
  }
  /** Works like `getBytes`, for a string. After an error, `into` is empty. */
  getText(key: Text, into: Text): i32 {
    const length = this.getBytes(key, into.bytes);
    into.length = max(length, 0);
    return length;
  }
  has(key: Text): bool {
    return tardi.value_read(addressOf(key), key.length, 0, 0) >= 0;
  }
  /** Removes an entry. Returns 0 or -KEY_MISSING. */
  remove(key: Text): i32 {
    return tardi.value_remove(addressOf(key), key.length);
  }
  /**
   * Lists the keys in the order of their bytes. Start with an empty Text of 32 bytes. Each call replaces the
   * key in it with the next one, and returns its length, or -KEY_MISSING after the last key.
   */
  nextKey(into: Text): i32 {
    const length = tardi.value_next_key(addressOf(into), into.length, into.bytes.length);
    into.length = max(length, 0);
    return length;
  }
}

function addressOf(text: Text): usize {
  return changetype<usize>(text.bytes);
}
