// Closes its listener at SIGTERM, and exits when the last connection has ended.
const server = require('http').createServer((req, res) => setTimeout(() => res.end('ok'), 20))
server.listen(8080)
process.on('SIGTERM', () => server.close(() => process.exit(0)))
