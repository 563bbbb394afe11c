/** The tests start nodes, which do not run on Windows. There, the launcher gives its advice and exits with 1. */
if (process.platform === 'win32') await import('../bin/raftkv-tui.js');
