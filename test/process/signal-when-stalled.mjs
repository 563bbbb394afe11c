// Loaded before the program: signals it as soon as its output waits for the reader.
const watch = setInterval(() => {
  if (process.stdout.writableLength === 0) return;
  clearInterval(watch);
  process.kill(process.pid, process.env.STALL_SIGNAL);
}, 10);
watch.unref();
