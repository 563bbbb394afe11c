// Loaded before the program: sends SIGTERM just before the listener for that signal is removed.
process.on('removeListener', function send(event) {
  if (event !== 'SIGINT') return;
  process.off('removeListener', send);
  process.kill(process.pid, 'SIGTERM');
});
