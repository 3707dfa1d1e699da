// Answers each request with a query to PostgreSQL. The variables PGHOST, PGUSER, PGPASSWORD and
// PGDATABASE name the database. Exits with code 1 if it cannot connect at start.
const { Pool } = require('pg')

const pool = new Pool({ connectionTimeoutMillis: 3000 })
pool.on('error', err => console.error(`lost an idle database connection: ${err.message}`))

let stopping = false
const server = require('http').createServer(async (req, res) => {
  let body
  try {
    body = (await pool.query('SELECT now()::text AS now')).rows[0].now
  } catch (err) {
    res.statusCode = 503
    body = err.message
  }
  if (stopping) res.setHeader('Connection', 'close')
  res.end(body)
})

pool.query('SELECT 1').then(() => server.listen(8080), err => {
  console.error(`cannot connect to the database: ${err.message}`)
  process.exit(1)
})

// Closing an idle connection can race with the client's next request. So for 2 s after SIGTERM,
// each response tells the client to close its connection.
process.on('SIGTERM', () => {
  stopping = true
  setTimeout(() => server.close(() => pool.end(() => process.exit(0))), 2000)
})
