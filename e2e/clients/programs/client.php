<?php
// The PHP client. Package fleet describes its arguments and output. Like a web request, each write has its own connection.

[, $settings, $name] = $argv;
$options = getenv('DB_CA') ? [PDO::MYSQL_ATTR_SSL_CA => getenv('DB_CA')] : [];
if ($settings === 'tuned') {
    // manual: begin
    ini_set('mysqlnd.net_read_timeout', '3');
    $options[PDO::ATTR_TIMEOUT] = 1;
    // manual: end
}

echo 'driver PDO with mysqlnd, PHP ', PHP_VERSION, "\n";
echo "connections 1\n";
for ($id = 1; ; $id++) {
    try {
        $pdo = new PDO('mysql:dbname=app;host=' . getenv('DB_HOST'), getenv('DB_USER'), getenv('DB_PASSWORD'), $options);
        $pdo->prepare('INSERT INTO writes (client, id) VALUES (?, ?)')->execute([$name, $id]);
        echo "ack $id\n";
    } catch (PDOException $e) {
        echo 'error ', $e->getMessage(), "\n";
    }
    $pdo = null;
    usleep(50_000);
}
