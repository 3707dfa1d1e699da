// Has no signal handler. As process 1 it therefore ignores SIGTERM.
require('http').createServer((req, res) => setTimeout(() => res.end('ok'), 20)).listen(8080)
