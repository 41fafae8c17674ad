/**
 * Parent-death watchdog: stops this process cleanly when its parent exits. SIGKILL cannot be forwarded, but
 * it closes the IPC channel. Does nothing if there is no channel.
 */
if (process.channel !== undefined) {
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'))
  process.channel.unref() // the channel must not keep the process alive
}
