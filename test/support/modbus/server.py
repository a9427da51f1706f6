"""An independent Modbus server for the tests: pymodbus, with values that its own encoder lays out.

Usage: server.py tcp PORT, or server.py rtu PATH. It prints "ready", and then a line for each write.
"""
import asyncio
import json
import logging
import sys

from pymodbus.constants import Endian
from pymodbus.datastore import ModbusServerContext, ModbusSlaveContext, ModbusSparseDataBlock
from pymodbus.payload import BinaryPayloadBuilder
from pymodbus.server.async_io import ModbusSerialServer, ModbusTcpServer

BIG, LITTLE = Endian.Big, Endian.Little
CLAMPED = 22


def words(kind, value, byteorder=BIG, wordorder=BIG):
    builder = BinaryPayloadBuilder(byteorder=byteorder, wordorder=wordorder)
    getattr(builder, "add_" + kind)(value)
    return builder.to_registers()


def block(runs):
    return ModbusSparseDataBlock({start + at: word for start, run in runs.items() for at, word in enumerate(run)})


class Unit(ModbusSlaveContext):
    def setValues(self, function, address, values):
        print(json.dumps([function, address, [int(value) for value in values]]), flush=True)
        super().setValues(function, address, [min(values[0], 50)] if address == CLAMPED else values)


def unit(number):
    inputs = {
        0: words("32bit_float", 230.1 + number) + words("32bit_float", -1.5, wordorder=LITTLE),
        4: words("32bit_int", -70000, byteorder=LITTLE) + words("64bit_uint", 2**40 + 5, LITTLE, LITTLE),
        10: words("64bit_float", 12345.678) + words("16bit_int", -215) + [0xFFFF],
        16: words("32bit_float", float("nan")) + words("string", "SN-12345\0\0"),
    }
    holding = {10: [1, 0b1010] + words("16bit_int", 205), 20: words("32bit_float", 2.5) + [10]}
    # These two have answers of the same length.
    holding |= {0: words("32bit_uint", 111111), 200: words("32bit_uint", 222222)}
    return Unit(
        ir=block(inputs), hr=block(holding), co=block({0: [0, 1]}), di=block({7: [1]}), zero_mode=True
    )


async def main(kind, place):
    logging.disable(logging.CRITICAL)
    context = ModbusServerContext(slaves={1: unit(1), 2: unit(2)}, single=False)
    if kind == "tcp":
        server = ModbusTcpServer(context, address=("127.0.0.1", int(place)), ignore_missing_slaves=True)
        serving = asyncio.create_task(server.serve_forever())
        await server.serving
    else:
        server = ModbusSerialServer(context, port=place, baudrate=115200, ignore_missing_slaves=True)
        await server.start()
    print("ready", flush=True)
    # It ends with the test, which holds its standard input.
    await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)


asyncio.run(main(*sys.argv[1:]))
