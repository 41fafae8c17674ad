/** Preloaded into a CLI: it takes $HOME for the home of an ordinary user, on a machine that runs systemd. */
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'

const { stat } = fs
fs.stat = (path, ...rest) => stat(path === '/run/systemd/system' ? process.env.HOME : path, ...rest)
os.userInfo = () => ({ username: 'user', uid: 1000, homedir: process.env.HOME })
syncBuiltinESMExports()
