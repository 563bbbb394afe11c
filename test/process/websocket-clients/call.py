"""Usage: call.py URL TOKEN_FILE CALL_FILE. Sends the call in fragments, and prints the response."""
import sys
from pathlib import Path

from websocket import ABNF, create_connection

FRAGMENT_BYTES: int = 1024

url, token_file, call_file = sys.argv[1:]
token: str = Path(token_file).read_text().strip()
call: bytes = Path(call_file).read_bytes()

socket = create_connection(url, header=[f"Authorization: Bearer {token}"])
for at in range(0, len(call), FRAGMENT_BYTES):
    opcode: int = ABNF.OPCODE_TEXT if at == 0 else ABNF.OPCODE_CONT
    socket.send_frame(ABNF.create_frame(call[at : at + FRAGMENT_BYTES], opcode, fin=0))

# A library that streams a message learns of its end only after the last byte.
socket.send_frame(ABNF.create_frame(b"", ABNF.OPCODE_CONT, fin=1))
print(socket.recv())
