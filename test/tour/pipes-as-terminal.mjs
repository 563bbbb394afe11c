/**
 * Lets the console draw into a pipe and read keys from one. Node has no terminals of its own, and
 * Wine's garble escape sequences.
 */
Object.assign(process.stdin, { isTTY: true, setRawMode: () => process.stdin });
Object.assign(process.stdout, { isTTY: true, columns: 120, rows: 30 });
