// Listens at once, but answers 503 for the first 12 s.
let warm = false
setTimeout(() => { warm = true }, 12000)
const server = require('http').createServer((req, res) => {
  res.statusCode = warm ? 200 : 503
  res.end()
})
server.listen(8080)
process.on('SIGTERM', () => server.close(() => process.exit(0)))
