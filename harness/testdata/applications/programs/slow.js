// Starts to listen after 12 s.
const server = require('http').createServer((req, res) => setTimeout(() => res.end('ok'), 20))
setTimeout(() => server.listen(8080), 12000)
process.on('SIGTERM', () => server.close(() => process.exit(0)))
