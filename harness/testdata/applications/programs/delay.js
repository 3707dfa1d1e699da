// Serves for 8 s after SIGTERM, and then closes its listener.
const server = require('http').createServer((req, res) => setTimeout(() => res.end('ok'), 20))
server.listen(8080)
process.on('SIGTERM', () => setTimeout(() => server.close(() => process.exit(0)), 8000))
