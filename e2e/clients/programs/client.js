// The Node.js client. Package fleet describes its arguments and output.
'use strict';

const fs = require('node:fs');
const net = require('node:net');
const { setTimeout: sleep } = require('node:timers/promises');
const mysql = require('mysql2/promise');

const [settings, name] = process.argv.slice(2);
const poolSize = 5;

function tune(config) {
  // manual: begin
  config.connectTimeout = 1000;
  config.stream = () => {
    const socket = net.connect({ host: config.host, port: 3306, noDelay: true, timeout: 3000 });
    return socket.on('timeout', () => socket.destroy(new Error('no traffic for 3 s')));
  };
  // manual: end
}

async function main() {
  const config = {
    host: process.env.DB_HOST,
    user: process.env.DB_USER,
    password: process.env.DB_PASSWORD,
    database: 'app',
  };
  if (process.env.DB_CA) {
    config.ssl = { ca: fs.readFileSync(process.env.DB_CA), verifyIdentity: true };
  }
  if (settings === 'tuned') {
    tune(config);
  }
  const pool = mysql.createPool(config);
  console.log(`driver mysql2 ${require('mysql2/package.json').version}, Node.js ${process.versions.node}`);
  const idle = [];
  while (idle.length < poolSize) {
    idle.push(await pool.getConnection());
  }
  idle.forEach((connection) => connection.release());
  console.log(`connections ${poolSize}`);
  for (let id = 1; ; id++) {
    try {
      await pool.query('INSERT INTO writes (client, id) VALUES (?, ?)', [name, id]);
      console.log(`ack ${id}`);
    } catch (error) {
      console.log(`error ${error.message}`);
    }
    await sleep(50);
  }
}

main();
